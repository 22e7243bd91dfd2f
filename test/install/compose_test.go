//go:build install

package install

import (
	"encoding/json/v2"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/nightly"
	"waybill/test/rig"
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
	require.Contains(t, readFile(t, "../../go.mod"), "\ngo "+version+"\n", "the build downloads no other toolchain")
}

// Volumes of every release have their data at the top. Images from postgres:18 on look there only if PGDATA says so.
func TestComposeKeepsPostgresDataInItsVolume(t *testing.T) {
	t.Parallel()
	postgres := readCompose(t, nil)["postgres"]
	require.Equal(t, []string{"postgres:/var/lib/postgresql/data"}, postgres.Volumes)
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
	// A generated password often has characters that are special in a URL.
	services := readCompose(t, map[string]string{"POSTGRES_PASSWORD": "a/b+c@d#e%f?=", "VERSION": "v1-test"})
	s := &stack{
		t: t, services: services, image: buildImage(t, services[builder].Build.Args),
		volumes: t.TempDir(), addrs: map[string]string{}, containers: map[string][]*container{},
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		if len(services[name].Profiles) == 0 {
			s.up(name)
		}
	}
	requirePrometheusTargets(t, s)
	inAPI := func(command string) string {
		out, err := s.command(t.Context(), s.containers["api"][0], strings.Fields(command)).Output()
		require.NoError(t, err, "%s", out)
		return strings.TrimSpace(string(out))
	}
	require.Contains(t, inAPI("waybill version"), "v1-test")
	require.Zero(t, awaitNight(t, s).ExitStatus, "the first run, without invoices, must be clean")

	createKey := regexp.MustCompile(`(?m)^docker compose exec api (.*)`).FindStringSubmatch(readFile(t, "../../docs/operators/install.md"))
	require.NotNil(t, createKey, "the manual must say how to create a key")
	require.Contains(t, shell(t, s.volumes, `
		curl -fsS "$1/console/sign-in" > /dev/null
		curl -sS "$1/v1/labels" -H "Authorization: Bearer $2" -H 'Content-Type: application/json' -H 'Idempotency-Key: 1' -H 'Prefer: wait=30' \
			-d '{"order_id": 1, "parcel_no": 1, "service": "ground", "weight_g": 500, "ship_to":
				{"name": "Ada Jones", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}}'
		curl -fsS "$3/_sim/invoice" > invoices/invoice.csv`,
		s.published("api", "8080"), inAPI(createKey[1]), s.published("carriersim", "8090")), `"state":"purchased"`)
	require.NotEmpty(t, readFile(t, filepath.Join(s.volumes, "carriersim", "ledger.jsonl")), "the ledger must outlive the container")
	require.Contains(t, inAPI("waybill doctor"), "ok    accept, claim and complete as role waybill")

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

	for _, containers := range s.containers {
		for _, c := range containers {
			s.stop(c)
		}
	}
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
