//go:build helm

package helm

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
	"waybill/test/testdb"
)

type probe struct {
	HTTPGet struct{ Path string } `yaml:"httpGet"`
}

type container struct {
	Command   []string
	Env       []struct{ Name, Value string }
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
}

// TestRenderedCommandsBuyALabel runs every container's command and environment as a local process.
// Only ports, mount points and the database Secret are replaced.
func TestRenderedCommandsBuyALabel(t *testing.T) {
	t.Parallel()
	dir, database, addrs := t.TempDir(), testdb.URL(t), seaweed.FreePorts(t, 4)
	for i := range addrs {
		addrs[i] = "127.0.0.1:" + addrs[i]
	}
	manifests := strings.NewReplacer(
		"=:8080", "="+addrs[0], "=:9080", "="+addrs[1], "=:9081", "="+addrs[2], "/etc/waybill", dir, "/var/lib/waybill", dir,
	).Replace(render(t, values(addrs[3])...))
	require.NoError(t, os.Mkdir(dir+"/invoices", 0o700))
	for name, text := range field[map[string]string](t, manifests, "kind: ConfigMap", "$.data") {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	load := func(name, spec string) (c container, env []string) {
		c = field[container](t, manifests, "name: waybill-"+name, spec+".template.spec.containers[0]")
		for _, e := range c.Env {
			if e.Name == "DATABASE_URL" {
				e.Value = database
			}
			env = append(env, e.Name+"="+e.Value)
		}
		return c, env
	}

	migrate, env := load("migrate", "$.spec")
	must(t, env, migrate.Command...)
	key := must(t, env, "waybill", "keys", "create", "--caller=shop", "--scopes=labels:write")
	background(t, nil, "waybill", "carriersim", "--addr="+addrs[3], "--ledger="+dir+"/ledger")
	for name, admin := range map[string]string{"api": addrs[1], "worker": addrs[2]} {
		c, env := load(name, "$.spec")
		background(t, env, c.Command...)
		for _, p := range []probe{c.Liveness, c.Readiness} {
			require.Eventually(t, func() bool { return status(t, "GET", admin+p.HTTPGet.Path, "", nil) == http.StatusOK }, time.Minute, 100*time.Millisecond)
		}
	}
	require.Equal(t, http.StatusCreated, status(t, "POST", addrs[0]+"/v1/labels", `{
		"order_id": 1, "parcel_no": 1, "carrier": "sim", "service": "ground", "weight_g": 500,
		"ship_to": {"company": "Receiving", "street1": "1 Main St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`,
		http.Header{
			"Authorization": {"Bearer " + strings.TrimSpace(key)}, "Idempotency-Key": {"1"},
			"Content-Type": {"application/json"}, "Prefer": {"wait=30"},
		}))
	nightly, env := load("reconcile", "$.spec.jobTemplate.spec")
	must(t, env, nightly.Command...)
}

// status returns 0 if there is no response.
func status(t *testing.T, method, address, body string, header http.Header) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+address, strings.NewReader(body))
	require.NoError(t, err)
	req.Header, req.Close = header, true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
