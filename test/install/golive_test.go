//go:build install

package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/rig"
)

// privateHost installs the package in a mount namespace. Its systemctl starts a unit with nothing but the unit's own
// user, folder, environment file and command.
const privateHost = `
	cp -a /etc etc; rm -rf etc/waybill; mount --bind etc /etc
	mount -t tmpfs -o mode=755 private /var/lib
	[ ! -d /run/systemd ] || mount -t tmpfs private /run/systemd
	mkdir -p /var/lib/package/usr/bin; cp "$package/usr/bin/waybill" /var/lib/package/usr/bin
	sh "$postinst" configure
	sudo() { "$@"; }
	field() { sed -n "s/^$1=//p" "$package/lib/systemd/system/${unit%.timer}.service"; }
	systemctl() {
		for unit in "${@:3}"; do
			env -i -C "$(field WorkingDirectory)" sh -ac '. "$0"; exec "$@"' "$(field EnvironmentFile)" \
				setpriv --reuid="$(field User)" --regid="$(field User)" --clear-groups /var/lib/package$(field ExecStart) > "$logs/$unit" 2>&1 &
			case $unit in *.timer) wait $! || { cat "$logs/$unit"; false; } ;; esac
		done
	}`

// testGoLive follows the checklist's steps for systemd, starting in the folder of a sandbox installation.
func testGoLive(t *testing.T, unpacked string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "unshare", "--mount", "true").CombinedOutput(); err != nil {
		t.Skipf("a private /etc needs root and a mount namespace: %v: %s", err, out)
	}
	postgres, err := pgcluster.Start(t.Context(), pgcluster.Config{Durable: true, Log: t.Output()})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, postgres.Close()) })
	postinst, err := filepath.Abs("../../deploy/debian/postinst")
	require.NoError(t, err)
	api, simulator := rig.FreeAddr(t), rig.FreeAddr(t)
	r := reader{terminal: openTerminal(t, slices.Concat([]string{"unshare", "--mount"}, bash), t.TempDir(),
		"PATH="+unpacked+"/usr/bin:"+os.Getenv("PATH"), "package="+unpacked, "postinst="+postinst, "logs="+t.TempDir(),
		"CARRIERSIM_ADDR="+simulator, "EASYPOST_API_KEY=EZAK-live-key", "DATABASE_URL=", "WAYBILL_CARRIERS=",
	), addresses: strings.NewReplacer("0.0.0.0:8080", api, "http://127.0.0.1:8080", "https://"+api)}
	r.run(privateHost)
	r.follow(r.section(installPage, "Prepare"))
	r.run("waybill init")

	steps := regexp.MustCompile(`(?m)^\d+\. `).Split(r.section("docs/operators/go-live.md", "Checklist"), -1)
	answers := " --carrier easypost --base-url http://" + simulator + "/easypost/v2 --database-url '" + postgres.URL("postgres") + "'" +
		" --sender-name Dispatch --sender-street '5 Mill Lane' --sender-city Boston --sender-state MA --sender-postal-code 02134"
	r.run(strings.Replace(codeBlocks(t, steps[1], "sh")[0], "waybill init", "waybill init"+answers, 1))
	r.follow(steps[2])
	r.run(`sed -i 's/^\( *\)kind: easypost/&\n\1` + r.find(steps[3], "`(daily_\\w+)`") + `: 1/' carriers.yaml`)
	key := r.find(r.follow(steps[4]), `(wb_live_\S+)`)
	settings := r.addresses.Replace(codeBlocks(t, steps[6], "sh")[0])
	r.run("cat >> waybill.env <<END\n" + settings + "WAYBILL_API_ADMIN_ADDR=" + rig.FreeAddr(t) + "\nWAYBILL_WORKER_ADMIN_ADDR=" + rig.FreeAddr(t) + "\nEND")
	r.run(settings + `mkdir -p "$(dirname "$WAYBILL_TLS_KEY_FILE")"
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=waybill -addext subjectAltName=IP:` + r.find(api, `(.*):`) + ` \
			-keyout "$WAYBILL_TLS_KEY_FILE" -out "$WAYBILL_TLS_CERT_FILE"
		chown waybill "$WAYBILL_TLS_KEY_FILE"; export CURL_CA_BUNDLE=$WAYBILL_TLS_CERT_FILE`)
	r.run(codeBlocks(t, steps[7], "sh")[0])

	order := strings.ReplaceAll(r.addresses.Replace(r.find(readPage(t, installPage), `(?s)(curl -sS.*?}')`)), "$(cat admin.key)", key)
	require.Contains(t, order, "https://")
	require.Contains(t, r.run(order), `"state":"purchased"`)
	second := strings.ReplaceAll(strings.ReplaceAll(order, "/1001", "/1002"), ": 1001", ": 1002")
	require.Contains(t, r.run(second+"\n"+strings.ReplaceAll(second, "wait=20", "wait=1")), `"reason":"spend_limit"`)
	require.Regexp(t, `(?s)ok    processes\n +api [\d.]+\+[0-9a-f]{8} .*ok    worker running.*ok    TLS\nok    nightly run`, r.run("waybill doctor"))
}
