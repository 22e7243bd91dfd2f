//go:build helm

package helm

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

const chart = "../../deploy/helm/waybill"

// values returns the flags of an installation whose carrier is at the given address.
func values(carrierAddr string) []string {
	return []string{
		"--namespace=shipping",
		`--set-literal=carriers=
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Boston, state: MA, postal_code: 02134, country: US}
carriers:
  - {name: sim, kind: sim, base_url: "http://` + carrierAddr + `", account: SIM-1, currency: USD, class: keyed, lease: 2m30s}`,
		"--set-literal=reconcile.config={out: /var/lib/waybill/reports, carriers: carriers.yaml, sources: [{folder: /var/lib/waybill/invoices}]}",
	}
}

const everyOption = "--set=ingress.enabled=true,ingress.host=waybill.example.com,ingress.tlsSecret=public,api.tlsSecret=tls,api.grpc=true," +
	"networkPolicy.enabled=true,worker.autoscaling.enabled=true,secrets.env=keys,secrets.files=keys,reconcile.volumeClaim=reports"

func run(t *testing.T, stdin string, env []string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr, cmd.Env = strings.NewReader(stdin), &stderr, env
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", args[0], err, out, stderr.String())
	}
	return string(out), err
}

func must(t *testing.T, env []string, args ...string) string {
	t.Helper()
	out, err := run(t, "", env, args...)
	require.NoError(t, err)
	return out
}

func background(t *testing.T, env []string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	var log strings.Builder
	cmd.Stderr, cmd.Env = &log, env
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // The test's context has killed it.
		if t.Failed() {
			t.Log(log.String()[max(0, log.Len()-2000):])
		}
	})
}

func render(t *testing.T, flags ...string) string {
	t.Helper()
	return must(t, nil, append([]string{"helm", "template", "waybill", chart}, flags...)...)
}

// field decodes a path of the first rendered object that has it and whose text contains marker.
func field[T any](t *testing.T, manifests, marker, path string) (value T) {
	t.Helper()
	p, err := yaml.PathString(path)
	require.NoError(t, err)
	for object := range strings.SplitSeq(manifests, "\n---\n") {
		if strings.Contains(object, marker) && p.Read(strings.NewReader(object), &value) == nil {
			return value
		}
	}
	require.FailNow(t, "not rendered", "%s in %s", path, marker)
	return value
}

func TestValues(t *testing.T) {
	t.Parallel()
	flags := append(values("carrier"), everyOption, "--set=monitoring.rules=true,monitoring.serviceMonitor=true")
	must(t, nil, append([]string{"helm", "lint", "--strict", chart}, flags...)...)
	manifests := render(t, flags...)
	require.Equal(t, 165, field[int](t, manifests, "name: waybill-worker", "$.spec.template.spec.terminationGracePeriodSeconds"))
	require.Equal(t, "None", field[string](t, manifests, "name: waybill-api-grpc", "$.spec.clusterIP"))
	require.Contains(t, manifests, "--grpc-addr=:8081")
	require.NotContains(t, render(t, values("carrier")...), "grpc")
	rules, err := os.ReadFile("../../deploy/alerts.yml")
	require.NoError(t, err)
	require.Equal(t, field[any](t, string(rules), "", "$.groups[1]"), field[any](t, manifests, "PrometheusRule", "$.spec.groups[1]"))
	for _, wrong := range []string{"worker.replica=3", "worker.lease=soon", "env.WAYBILL_LEASE=5m"} {
		_, err := run(t, "", nil, append([]string{"helm", "template", chart, "--set", wrong}, flags...)...)
		require.ErrorContains(t, err, "schema", wrong)
	}
}

func TestGracePeriodCoversALeaseInDays(t *testing.T) {
	t.Parallel()
	for flag, seconds := range map[string]int{
		"--set=worker.lease=1d":   86400,
		"--set=worker.lease=1d2m": 86520,
		"--set-literal=carriers=carriers: [{kind: ups, lease: 0.5d}]": 43200,
	} {
		manifests := render(t, append(values("carrier"), flag)...)
		require.Equal(t, seconds+15, field[int](t, manifests, "name: waybill-worker", "$.spec.template.spec.terminationGracePeriodSeconds"), flag)
	}
}

func TestIngressKeepsItsLimitsBesideOtherAnnotations(t *testing.T) {
	t.Parallel()
	manifests := render(t, append(values("carrier"), everyOption, "--set=ingress.annotations.team=shipping")...)
	require.Subset(t, field[map[string]string](t, manifests, "kind: Ingress", "$.metadata.annotations"),
		map[string]string{"team": "shipping", "nginx.ingress.kubernetes.io/proxy-body-size": "65m"})
}
