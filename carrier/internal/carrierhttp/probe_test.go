package carrierhttp

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestProbe(t *testing.T) {
	t.Parallel()
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/dropped" {
			panic(http.ErrAbortHandler)
		}
		if r.URL.Path != "/labels" {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(front.Close)
	c, err := New(Config{BaseURL: front.URL})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	probe := func(segment string) error { return c.Probe(t.Context(), nil, segment) }
	require.NoError(t, probe("labels"))
	require.EqualError(t, probe("secrets"), "the carrier responded with status 403. "+remedies[http.StatusForbidden])
	require.Equal(t, carrier.BadCredentials, Blocked(probe("secrets")).AccountFault)
	require.ErrorContains(t, probe("dropped"), "asking the carrier: ")
}
