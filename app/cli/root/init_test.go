package root

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testsim"
	"waybill/webhook"
)

// awkwardSecret has every character that a shell or systemd would interpret.
const awkwardSecret = "a$HOME`id`'b\"c #d\\"

var senderFlags = []string{
	"--sender-company=Acme's: Tools #1", "--sender-street=5 Mill Lane", "--sender-city=Boston", "--sender-state=MA",
	"--sender-postal-code=02134", "--sender-phone=+1 617 555 0100", "--sender-email=dock@example.org",
}

// simulator serves every dialect, and accepts only the given secret.
func startSimulator(t *testing.T, secret string) string {
	t.Helper()
	_, url := testsim.Start(t, simulator.Config{Secret: secret, Now: time.Now})
	return url
}

func settingsIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	env, err := readEnvFile(filepath.Join(dir, envFile))
	require.NoError(t, err)
	return env
}

// buyPrintedOrder lets a shell parse the command that init printed, and buys its order from the account.
func buyPrintedOrder(t *testing.T, dir, account, out string) {
	t.Helper()
	printed := regexp.MustCompile(`(?s)curl .*}'`).FindString(out)
	body, err := exec.CommandContext(t.Context(), "sh", "-c", `curl() { shift $(($# - 1)); printf %s "$1"; }; `+printed).Output()
	require.NoError(t, err, out)
	require.Contains(t, string(body), `"shop": "example"`)
	path := filepath.Join(dir, "order.json")
	require.NoError(t, os.WriteFile(path, body, 0o600))
	require.Regexp(t, `purchase +ok`, runWith(t, settingsIn(t, dir), 0, "carriers", "verify", account, "--order", path, "--production"))
}

func TestAMissingPhoneIsAWarningAtShipEngine(t *testing.T) {
	t.Parallel()
	dir, env := t.TempDir(), map[string]string{"DATABASE_URL": testdb.URL(t), "SHIPENGINE_API_KEY": "key"}
	args := []string{"init", dir, "--carrier=shipengine", "--account=A", "--option=carrier_id=se-1", "--base-url", startSimulator(t, "") + "/shipengine/v1"}
	require.Contains(t, runWith(t, env, 0, append(args, senderFlags[:5]...)...), "warning: "+missingPhone)

	path := filepath.Join(dir, carriersFile)
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	doctor := func(line, added string) string {
		require.NoError(t, os.WriteFile(path, regexp.MustCompile(`(?m)^( +)`+line+`.*`).ReplaceAll(content, []byte("$0\n${1}"+added)), 0o600))
		return runWith(t, map[string]string{"WAYBILL_CARRIERS": path, "SHIPENGINE_API_KEY": "key"}, 1, "doctor") // It has no database.
	}
	require.Contains(t, doctor("city:", ""), "warn  sender at shipengine: "+missingPhone)
	for line, remedy := range map[string]string{"city:": "phone: 617 555 0100", "kind:": "fallback_phone: 617 555 0100"} {
		report := doctor(line, remedy)
		require.Contains(t, report, "ok    carrier shipengine")
		require.NotContains(t, report, missingPhone)
	}
}

// Easyship uses the production path, because its sandbox allows only six requests a minute.
func TestInitSetsUpEveryKind(t *testing.T) {
	t.Parallel()
	base, database := startSimulator(t, ""), testdb.URL(t)
	for kind, tt := range map[string]struct{ path, variable, flags string }{
		"sim":        {"", "", ""},
		"easypost":   {"/sandbox/easypost/v2", "EASYPOST_API_KEY", ""},
		"easyship":   {"/easyship/2023-01", "EASYSHIP_TOKEN", "--account=A --option=services.ground=c3e97b11-2842-44f1-84d1-afaa6b3f0a7c"},
		"fedex":      {"/sandbox/fedex", "FEDEX_SECRET_KEY", "--account=040561073 --option=client_id=c"},
		"shipengine": {"/sandbox/shipengine/v1", "SHIPENGINE_API_KEY", "--account=A --option=carrier_id=se-1"},
		"ups":        {"/sandbox/ups", "UPS_CLIENT_SECRET", "--account=A12345 --option=client_id=c --option=search=false"},
		"usps":       {"/sandbox/usps", "USPS_CLIENT_SECRET", "--account=1 --option=client_id=c --option=crid=012 --option=mid=012345 --option=manifest_mid=012345"},
	} {
		dir := t.TempDir()
		args := append([]string{"init", dir, "--sandbox", "--carrier", kind, "--base-url", base + tt.path}, senderFlags...)
		out := runWith(t, map[string]string{"DATABASE_URL": database, tt.variable: "key"}, 0, append(args, strings.Fields(tt.flags)...)...)
		require.NotContains(t, out, "warning", kind)
		require.Contains(t, runWith(t, settingsIn(t, dir), 0, "carriers", "check"), kind)
		require.Equal(t, kind == "easyship", strings.Contains(out, "experimental"), kind)
		require.Contains(t, out, "free test label", kind)
		buyPrintedOrder(t, dir, kind, out)
	}
	require.Equal(t, 1, strings.Count(run(t, 0, "keys", "list", "--database-url", database), "\n")-1, "only a new installation gets a key")
}

func TestInitSetsUpAConnector(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), startSimulator(t, "key")
	env := map[string]string{"DATABASE_URL": testdb.URL(t), "CONNECTOR_SECRET": "key"}
	args := append([]string{"init", dir, "--carrier=http", "--account=A"}, senderFlags...)
	require.Contains(t, runWith(t, env, 1, args...), "--base-url: Connector URL")
	args = append(args, "--base-url", base)
	require.Contains(t, runWith(t, env, 1, append(args, "--sandbox")...), "does not declare that it is a sandbox")
	out := runWith(t, env, 0, args...)
	require.Contains(t, out, "The carrier charges for it")
	buyPrintedOrder(t, dir, "http", out)

	settings := settingsIn(t, dir)
	require.Regexp(t, `http +A +needs review +ok`, runWith(t, settings, 0, "carriers", "check"))
	carriers, err := catalog.Load(settings["WAYBILL_CARRIERS"], func(string) string { return "key" })
	require.NoError(t, err)
	require.True(t, carriers.IsProduction("http"), "a connector on this machine may buy real labels")
}

func TestInitGivesAWorkingInstallation(t *testing.T) {
	t.Parallel()
	dir, base := filepath.Join(t.TempDir(), `my "$dir"`), startSimulator(t, awkwardSecret)
	env := map[string]string{"DATABASE_URL": testdb.Empty(t), "EASYPOST_API_KEY": "wrong"}
	args := append([]string{"init", dir, "--carrier=easypost", "--base-url", base + "/easypost/v2"}, senderFlags...)
	require.Regexp(t, "EasyPost refused the account: .*This api key is not active. Check the credentials", runWith(t, env, 1, args...))
	require.NoDirExists(t, dir)

	require.Contains(t, runWith(t, env, 1, append(args, "--base-url", base+"/easypost")...), "--base-url does not work")
	require.NoDirExists(t, dir)

	run(t, 0, "init", dir) // Unchanged starter files, like the package's, are filled in.
	env["EASYPOST_API_KEY"] = awkwardSecret
	require.NotContains(t, runWith(t, env, 0, args...), awkwardSecret)
	settings := settingsIn(t, dir)
	require.Equal(t, awkwardSecret, settings["EASYPOST_API_KEY"])
	inShell, err := exec.CommandContext(t.Context(), "sh", "-c", `. "$0/waybill.env"; printf %s "$EASYPOST_API_KEY"`, dir).Output()
	require.NoError(t, err)
	require.Equal(t, awkwardSecret, string(inShell))
	for _, name := range []string{envFile, keyFile} {
		info, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o600), info.Mode().Perm(), name)
	}
	carriers, err := catalog.Load(settings["WAYBILL_CARRIERS"], func(string) string { return "key" })
	require.NoError(t, err)
	require.Equal(t, "Acme's: Tools #1 02134", carriers.DefaultShipFrom.Company+" "+carriers.DefaultShipFrom.PostalCode)
	require.Equal(t, "America/New_York", carriers.Settings("easypost").SpendTimeZone)
	books, err := os.ReadFile(filepath.Join(dir, reconcileFile))
	require.NoError(t, err)
	require.Contains(t, string(books), "\ntimezone: America/New_York\n")

	doctor := func() string { // Its status depends on whether the test's server flushes commits.
		var out strings.Builder
		Run(t.Context(), []string{"doctor"}, func(name string) string { return settings[name] }, &out, io.Discard)
		return out.String()
	}
	require.Regexp(t, `(?s)ok    API settings\nok    worker settings.*ok    schema.*ok    carrier easypost.*Before going live:\nwarn  production account.*ok    sender\n`+
		`warn  API running.*warn  worker running.*warn  API key.*ok    console\nok    TLS\nok    nightly run\n$`, doctor())
	require.Contains(t, runWith(t, settings, 0, "reconcile", "nightly"), ": clean\n")

	config, err := os.ReadFile(filepath.Join(dir, reconcileFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, reconcileFile), append(config, "skip: [easypots, retired]\n"...), 0o600))
	const misspelt = `skip: no account is named "easypots". Did you mean "easypost"?` + "\n"
	require.Contains(t, doctor(), "warn  nightly run: "+misspelt)
	require.Contains(t, runWith(t, settings, 0, "reconcile", "nightly"), "warning: "+misspelt)

	accounts, err := os.ReadFile(settings["WAYBILL_CARRIERS"])
	require.NoError(t, err)
	accounts = regexp.MustCompile(`(?m)^ +base_url:`).ReplaceAllFunc(accounts, func(field []byte) []byte {
		return []byte(strings.Replace(string(field), "base_url:", "callers: [acme]\n", 1) + string(field))
	})
	require.NoError(t, os.WriteFile(settings["WAYBILL_CARRIERS"], accounts, 0o600))
	require.Contains(t, doctor(), `warn  callers of easypost: the caller "acme" does not exist`)
	runWith(t, settings, 0, "keys", "create", "--caller=acme", "--scopes=labels:write")
	require.NotContains(t, doctor(), "callers of")

	settings["WAYBILL_LEASE"], settings["WAYBILL_MAX_WAITING"] = "30", "-1"
	require.Regexp(t, `(?s)FAIL  API settings: WAYBILL_MAX_WAITING.*FAIL  worker settings: WAYBILL_LEASE must be a duration`, doctor())

	require.NoError(t, os.Remove(filepath.Join(dir, invoicesDir)))
	settings["WAYBILL_API_ADDR"] = ":8080"
	require.Regexp(t, `(?s)warn  TLS.*warn  nightly run: it would fail: folder: .*invoices cannot be read`, doctor())

	require.Contains(t, runWith(t, env, 1, args...), "holds your settings, so nothing was changed")
	require.NotContains(t, run(t, 0, "init", dir), "created")
	require.Equal(t, awkwardSecret, settingsIn(t, dir)["EASYPOST_API_KEY"])
}

func TestInitWithoutAnswersWritesStarterFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	runWith(t, map[string]string{"DATABASE_URL": "postgres://127.0.0.1:1/unused"}, 0, "init", dir)
	path := settingsIn(t, dir)["WAYBILL_CARRIERS"]
	carriers, err := catalog.Load(path, noEnv)
	require.NoError(t, err)
	require.DirExists(t, filepath.Join(dir, invoicesDir))

	for production, want := range map[bool]string{false: "warn  sender", true: "FAIL  sender"} {
		var out strings.Builder
		checkSender(&report{out: &out}, carriers, production)
		require.Contains(t, out.String(), want)
	}

	require.NoError(t, os.WriteFile(path, []byte("mine"), 0o600))
	require.NotContains(t, run(t, 0, "init", dir), "created")
	kept, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "mine", string(kept))
}

func TestInitEncryptsTheWebhookSecretsOfANewInstallation(t *testing.T) {
	t.Parallel()
	database, base := testdb.URL(t), startSimulator(t, "")
	install := func(dir string) map[string]string {
		run(t, 0, append([]string{"init", dir, "--carrier=sim", "--base-url", base, "--database-url", database}, senderFlags...)...)
		return settingsIn(t, dir)
	}
	first := install(t.TempDir())
	runWith(t, first, 0, "webhooks", "create", "--caller=admin", "--url=https://example.com/events")
	require.True(t, testdb.Value[bool](t, testdb.Pool(t, database), `SELECT encrypted FROM webhook_endpoints`))

	require.NotContains(t, install(t.TempDir()), webhook.KeysVariable, "the installation's workers would lack a second key")

	dir := t.TempDir()
	run(t, 0, "init", dir)
	starterKey := settingsIn(t, dir)[webhook.KeysVariable]
	require.Len(t, starterKey, len(first[webhook.KeysVariable]))
	require.NotEqual(t, first[webhook.KeysVariable], starterKey)
	require.Equal(t, starterKey, install(dir)[webhook.KeysVariable], "the key may already be in use")
}

func TestInterviewKeepsAnswersAfterAMistake(t *testing.T) {
	t.Parallel()
	answers := map[string][]string{
		"Database": {"mysql://x", testdb.Empty(t)}, "Carrier": {"upss", "u", "UPS"}, "Use the sandbox": {"", "maybe", "Y"},
		"UPS client secret": {"hunter1", "", "hunter2"},
		"UPS shipper":       {"12", "A12345"}, "UPS client id": {"c"}, "Name": {"Dock"}, "Street": {"5 Mill Lane"},
		"Suite": {"x", "-"}, "City": {"Ottawa"}, "State": {"", "ZZ", "ON"}, "Postal": {"K1A 0B1"}, "Sender's country": {"ca"}, "Phone": {"+1 613 555 0100"},
		"Currency": {"cad"},
	}
	var screen strings.Builder
	c := initCommand{Account: initAccount{BaseURL: startSimulator(t, "hunter2") + "/ups"}}
	p := &command.Process{Ctx: t.Context(), Getenv: noEnv, Stdout: &screen, Stderr: &screen}
	require.NoError(t, c.askUntilValid(p, func(prompt string, hidden bool) (string, error) {
		if screen.WriteString(prompt + "\n"); screen.Len() > 20_000 {
			return "", io.EOF
		}
		for start, left := range answers {
			if strings.HasPrefix(prompt, start) && len(left) > 0 {
				require.Equal(t, start == "Database" || start == "UPS client secret", hidden, prompt)
				answers[start] = left[1:]
				return left[0], nil
			}
		}
		return "", nil
	}), screen.String())
	require.Regexp(t, `(?s)Check the database's URL.*Did you mean "ups".*must be one of yes, no.*account: must be a UPS shipper number.*`+
		`UPS refused the account.*Check the credentials.*the sender's state.*City \[Ottawa\]`, screen.String())
	for prompt, times := range map[string]int{"Database URL": 2, "Carrier (": 3, "UPS shipper number [": 2, "City": 2} {
		require.Equal(t, times, strings.Count("\n"+screen.String(), "\n"+prompt), prompt)
	}
	require.NotContains(t, screen.String(), "hunter2")
	require.Regexp(t, `(?s)street1: 5 Mill Lane\n  city.*country: CA.*sandbox: true.*account: A12345\n    currency: CAD`, c.carriersYAML())

	require.ErrorContains(t, new(initCommand).askUntilValid(p, func(string, bool) (string, error) { return "", io.EOF }), "nothing was changed")
}

func TestInitToleratesAnUnreachableCarrier(t *testing.T) {
	t.Parallel()
	var screen strings.Builder
	require.NoError(t, new(initCommand).judgeProbe(&command.Process{Stderr: &screen}, errors.New("no route to host")))
	require.Equal(t, "warning: the credentials could not be checked: no route to host\n", screen.String())
}

func TestInitKeepsSecretsOutOfGit(t *testing.T) {
	t.Parallel()
	answers := append([]string{"--carrier=sim", "--base-url", startSimulator(t, ""), "--database-url", testdb.URL(t)}, senderFlags...)
	for _, flags := range [][]string{nil, answers} {
		dir := t.TempDir()
		require.NotContains(t, run(t, 0, append([]string{"init", dir}, flags...)...), "warning")
		git := exec.CommandContext(t.Context(), "sh", "-ec", `mkdir reports archive run
			touch .env carrier-secrets.env key.pem sftp_key db-password api.log invoices/a reports/a archive/a run/env corporate-ca.pem rules.yaml
			git init -q; git ls-files --others --exclude-per-directory=.gitignore`)
		git.Dir, git.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
		out, err := git.Output()
		require.NoError(t, err)
		require.Equal(t, []string{".gitignore", exampleFile, carriersFile, "corporate-ca.pem", reconcileFile, "rules.yaml"}, strings.Fields(string(out)))
		require.NotContains(t, run(t, 0, "init", dir), "warning")
	}
}

func TestInitKeepsAnExistingGitignore(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), ".gitignore")
	require.NoError(t, os.WriteFile(path, []byte("*.env\n"), 0o600))
	require.Regexp(t, `warning: .*\.gitignore.*: \*\.key .*\s*$`, run(t, 0, "init", filepath.Dir(path)))
	kept, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "*.env\n", string(kept))
}
