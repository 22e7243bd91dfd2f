package carrierhttp

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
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
		req := c.Request(t.Context(), http.MethodGet, "labels", segment, "void")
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
		req := c.Request(t.Context(), http.MethodPost, "labels")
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

func TestRequestMatchesNewRequest(t *testing.T) {
	t.Parallel()
	for _, raw := range []string{"http://localhost", "http://localhost:", "http://localhost/", "https://[::1]:8443/a%2Fb/v2/", "http://localhost/a b?"} {
		c, err := New(Config{BaseURL: raw})
		require.NoError(t, err)
		base, err := url.Parse(raw)
		require.NoError(t, err)
		for _, segment := range []string{"id", "", "..", "a/b", "%zz", "a b?#", "\x00\xff\r\n"} {
			//nolint:gosec // G125: the segment is escaped.
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, base.JoinPath("labels", escape(segment)).String(), nil)
			require.NoError(t, err)
			req.Header.Set("Accept", JSON)
			var want, got strings.Builder
			require.NoError(t, req.Write(&want))
			require.NoError(t, c.Request(t.Context(), http.MethodPost, "labels", segment).Write(&got))
			require.Equal(t, want.String(), got.String())
		}
	}
}
