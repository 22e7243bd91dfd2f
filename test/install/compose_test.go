//go:build install

package install

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/nightly"
	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

// builder is the service that builds the image.
const builder = "migrate"

func TestComposeBuildsTheImageOnce(t *testing.T) {
	t.Parallel()
	services := readCompose(t, nil)
	for name, service := range services {
		if name != builder && service.Image == services[builder].Image {
			require.Nil(t, service.Build, "%s: parallel builds of one tag can fail", name)
			require.Equal(t, "never", service.PullPolicy, "%s would look for the image in a registry", name)
			require.Contains(t, service.DependsOn, builder, "%s could start before the image is built", name)
		}
	}
	require.NotEqual(t, "never", services[builder].PullPolicy, "WAYBILL_IMAGE may name an image in a registry")

	dockerfile, build := readFile(t, "../../Dockerfile"), services[builder].Build
	require.Equal(t, ".", build.Context)
	for name, value := range build.Args {
		require.Contains(t, dockerfile, "\nARG "+name+"="+value+"\n", "the two files must have the same defaults")
	}
	version := strings.TrimPrefix(build.Args["GO_IMAGE"], "golang:")
	require.Contains(t, readFile(t, "../../go.mod"), "\ntoolchain go"+version+"\n", "the build downloads no other toolchain")
}

// Volumes of every release have their data at the top. Images from postgres:18 on look there only if PGDATA says so.
func TestComposeKeepsPostgresDataInItsVolume(t *testing.T) {
	t.Parallel()
	postgres := readCompose(t, nil)["postgres"]
	require.Contains(t, postgres.Volumes, "postgres:/var/lib/postgresql/data")
	require.Equal(t, "/var/lib/postgresql/data", postgres.Environment["PGDATA"])
}

func TestComposeMountsFilesThatExist(t *testing.T) {
	t.Parallel()
	for _, service := range readCompose(t, nil) {
		for _, volume := range service.Volumes {
			if source, _, _ := strings.Cut(volume, ":"); strings.HasPrefix(source, "./") && filepath.Ext(source) != "" {
				require.FileExists(t, filepath.Join("../..", source))
			}
		}
	}
}

func TestComposeServicesBuyAndReconcileALabel(t *testing.T) {
	t.Parallel()
	s := newStack(t, map[string]string{"VERSION": "v1-test"})
	s.image = buildImage(t, s.services[builder].Build.Args)
	// These files may describe another installation. No program would start with this value.
	for _, name := range []string{".env", "waybill.env"} {
		writeFile(t, filepath.Join(s.project, name), "WAYBILL_KEY_TTL=wrong\n")
	}
	s.follow(containerStep(t, "sh", "up -d\n"))
	requirePrometheusTargets(t, s)
	inAPI := func(command string) string { return s.follow("docker compose exec api " + command) }
	require.Contains(t, inAPI("waybill version"), "v1-test")
	require.Zero(t, awaitNight(t, s).ExitStatus, "the first run, without invoices, must be clean")

	key := s.follow(containerStep(t, "sh", "--caller fulfilment"))
	require.Contains(t, shell(t, s.project, `
		curl -fsS "$1/console/sign-in" > /dev/null
		curl -sS "$1/v1/labels" -H "Authorization: Bearer $2" -H 'Content-Type: application/json' -H 'Idempotency-Key: 1' -H 'Prefer: wait=30' \
			-d '{"order_id": 1, "parcel_no": 1, "service": "ground", "weight_g": 500, "ship_to":
				{"name": "Ada Jones", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}}'
		curl -fsS "$3/_sim/invoice" > invoices/invoice.csv`,
		s.published("api", "8080"), key, s.published("carriersim", "8090")), `"state":"purchased"`)
	require.NotEmpty(t, readFile(t, filepath.Join(s.volumes, "carriersim", "ledger.jsonl")), "the ledger must outlive the container")
	require.Contains(t, inAPI("waybill doctor"), "ok    accept, claim and complete as role waybill")
	inAPI("waybill webhooks create --caller fulfilment --url https://example.com/events --events tracking.returned")
	require.True(t, testdb.Value[bool](t, testdb.Pool(t, s.postgres.URL("waybill")), `SELECT encrypted FROM webhook_endpoints`))

	// The nightly service also reconciles whenever it starts.
	reconcile := s.containers["reconcile"][0]
	s.stop(reconcile)
	for _, summary := range nightSummaries(t, s) {
		require.NoError(t, os.Remove(summary))
	}
	s.start(reconcile)
	night := awaitNight(t, s)
	require.Zero(t, night.ExitStatus, night.Text)
	require.Equal(t, 1, night.Sources[0].NewFiles, night.Text)
	require.FileExists(t, night.Carriers[0].Report)

	addAccountWithSecret(t, s)
	api := s.published("api", "8080")
	order := regexp.MustCompile(`(?s)curl -sS.*?}'`).FindString(readPage(t, installPage))
	response := shell(t, s.project, strings.NewReplacer("http://127.0.0.1:8080", api, "$(cat admin.key)", key).Replace(order))
	require.Regexp(t, `"state":"purchased".*"carrier":"easypost"`, response)
	tracking := regexp.MustCompile(`"tracking_no":"(\w+)"`).FindStringSubmatch(response)[1]

	cents, err := strconv.ParseFloat(regexp.MustCompile(`"cost_cents":(\d+)`).FindStringSubmatch(response)[1], 64)
	require.NoError(t, err)
	writeFile(t, filepath.Join(s.project, "invoices", "easypost.csv"), fmt.Sprintf(
		"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,ship_date,description,amount,invoice_total\n"+
			"E1,%s,easypost,easypost,USD,1,freight,%s,,,Postage,%.2f,%.2[3]f\n", night.AsOf, tracking, cents/100))
	require.Regexp(t, `(?s)easypost: clean.*New files from \S+: 1`, s.follow(containerStep(t, "sh", "reconcile nightly")))

	require.Contains(t, shell(t, s.project, `curl -fsSL --cookie '' "$1/console/sign-in" -d "key=$2" -d next=/console/orders`,
		api, s.follow(containerStep(t, "sh", "--caller admin"))), tracking)

	for _, containers := range s.containers {
		for _, c := range containers {
			s.stop(c)
		}
	}
}

// containerStep returns the code block of the manual's section on containers that contains a text.
func containerStep(t *testing.T, language, text string) string {
	t.Helper()
	blocks := codeBlocks(t, regexp.MustCompile(`(?s)\n### Containers\n.*?\n### `).FindString(readPage(t, installPage)), language)
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, text) })
	require.NotEqual(t, -1, i, "the manual has no step with %q", text)
	return blocks[i]
}

// addAccountWithSecret follows the manual's steps for EasyPost. A simulator that requires the secret stands in for it.
func addAccountWithSecret(t *testing.T, s *stack) {
	t.Helper()
	_, url := testsim.Start(t, simulator.Config{Secret: "EZTK-your-test-key", Now: time.Now})
	path := filepath.Join(s.project, "deploy", "carriers.yaml")
	writeFile(t, path, strings.Replace(readFile(t, path), "default_carrier: sim", "default_carrier: easypost", 1)+
		containerStep(t, "yaml", "secret_env")+"    base_url: "+url+"/sandbox/easypost/v2\n")

	// A reader may copy these from another installation. They must have no effect.
	settings := containerStep(t, "sh", "EASYPOST_API_KEY=")
	for name := range strings.FieldsSeq(`DATABASE_URL PGPASSWORD WAYBILL_CARRIERS
		WAYBILL_API_ADDR WAYBILL_ADMIN_ADDR WAYBILL_API_ADMIN_ADDR WAYBILL_WORKER_ADMIN_ADDR`) {
		settings += name + "=wrong\n"
	}
	path = filepath.Join(s.project, "compose.env")
	writeFile(t, path, readFile(t, path)+settings)
	for name, service := range s.services {
		require.Equal(t, slices.Contains([]string{"api", "worker", "reconcile"}, name), s.environment(service)["EASYPOST_API_KEY"] != "", name)
	}

	for _, summary := range nightSummaries(t, s) {
		require.NoError(t, os.Remove(summary))
	}
	require.Contains(t, s.follow(containerStep(t, "sh", "--force-recreate")), "ok    carrier easypost")
	requirePrometheusTargets(t, s)
	require.Zero(t, awaitNight(t, s).ExitStatus)
}

// requirePrometheusTargets waits until every container that deploy/prometheus.yml would scrape is ready.
func requirePrometheusTargets(t *testing.T, s *stack) {
	t.Helper()
	var config struct {
		Jobs []struct {
			Targets []struct {
				Names []string
				Port  string
			} `yaml:"dns_sd_configs"`
		} `yaml:"scrape_configs"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(readFile(t, "../../deploy/prometheus.yml")), &config))
	require.NotEmpty(t, config.Jobs)
	for _, job := range config.Jobs {
		target := job.Targets[0]
		require.NotEmpty(t, s.containers[target.Names[0]], target.Names[0])
		for _, c := range s.containers[target.Names[0]] {
			shell(t, c.root, `curl -fsS --retry 60 --retry-delay 1 --retry-all-errors "$1/readyz" "$1/metrics"`, "http://"+s.addr(c.name, target.Port))
		}
	}
}

func nightSummaries(t *testing.T, s *stack) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(s.volumes, "reports", "*", "nightly.json"))
	require.NoError(t, err)
	return names
}

// awaitNight returns the summary that the nightly service writes to its volume.
func awaitNight(t *testing.T, s *stack) (summary nightly.Summary) {
	t.Helper()
	rig.Await(t, "a nightly run has ended", func() bool { return len(nightSummaries(t, s)) > 0 })
	require.NoError(t, json.Unmarshal([]byte(readFile(t, nightSummaries(t, s)[0])), &summary))
	return summary
}
