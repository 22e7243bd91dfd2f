package worker

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testsim"
)

func TestCarriersCheck(t *testing.T) {
	t.Parallel()
	sim, url := testsim.Start(t, simulator.Config{Secret: "s3cret", Now: time.Now})
	broken := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(broken.Close)
	check := func(secret string, addresses map[string]string) (int, string) {
		var out, log bytes.Buffer
		path := testsim.CarriersFile(t, addresses, ", secret_env: SIM_SECRET")
		code := Run(t.Context(), []string{"carriers", "check", "--carriers", path}, func(name string) string {
			return map[string]string{"SIM_SECRET": secret}[name]
		}, &out, &log)
		require.NotContains(t, out.String()+log.String(), secret)
		return code, out.String()
	}

	code, out := check("s3cret", map[string]string{"sim": url})
	require.Zero(t, code)
	require.Regexp(t, `sim +SIM-1 +same key again +ok`, out)

	code, out = check("wr0ng", map[string]string{"sim": url})
	require.Equal(t, 1, code)
	require.Regexp(t, `sim +SIM-1 +same key again +the carrier responded with status 401`, out)

	code, out = check("s3cret", map[string]string{"sim": url, "other": broken.URL})
	require.Equal(t, 1, code)
	require.Regexp(t, `other .*status 404`, out)
	require.Regexp(t, `sim .*ok`, out, "one that fails does not end the check")
	require.Empty(t, sim.Entries(), "nothing is bought")
}
