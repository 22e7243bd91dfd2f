package carrierhttp

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// TestSegmentsStayInTheirPlace: whatever an id holds, it is one step of the path.
func TestSegmentsStayInTheirPlace(t *testing.T) {
	t.Parallel()
	c, err := New(Config{BaseURL: "https://carrier.test/v2/"})
	require.NoError(t, err)
	for segment, want := range map[string]string{
		"shp_1":  "https://carrier.test/v2/labels/shp_1/void",
		"..":     "https://carrier.test/v2/labels/%2E./void",
		".":      "https://carrier.test/v2/labels/%2E/void",
		"a/../b": "https://carrier.test/v2/labels/a%2F..%2Fb/void",
		"a?b#c":  "https://carrier.test/v2/labels/a%3Fb%23c/void",
		"50%":    "https://carrier.test/v2/labels/50%25/void",
	} {
		req, err := c.Request(t.Context(), http.MethodGet, "labels", segment, "void")
		require.NoError(t, err)
		require.Equal(t, want, req.URL.String())
	}
}

// TestEachCallHasItsConnection: calls that share one, as over HTTP/2, would all be lost with it.
func TestEachCallHasItsConnection(t *testing.T) {
	t.Parallel()
	connections, both := make(chan string, 2), make(chan struct{})
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		connections <- r.RemoteAddr
		<-both
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	c, err := New(Config{BaseURL: server.URL})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	transport := c.http.Transport.(*http.Transport)
	if transport.TLSClientConfig == nil { // Else what it offers is what this is about.
		transport.TLSClientConfig = &tls.Config{}
	}
	transport.TLSClientConfig.RootCAs = server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs

	answers := make(chan *carrier.Result, 2)
	for range 2 {
		req, err := c.Request(t.Context(), http.MethodPost, "labels")
		require.NoError(t, err)
		go func() {
			_, failed := c.SendOnce(req, JSON, []byte(`{}`))
			if failed != nil {
				connections <- failed.Message
			}
			answers <- failed
		}()
	}
	first := <-connections
	require.NotEqual(t, first, <-connections)
	close(both)
	for range 2 {
		require.Nil(t, <-answers)
	}
}
