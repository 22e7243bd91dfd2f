package catalog

import (
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/egress"
)

// tunnel is a proxy that requires the credentials u:p and connects only to target.
func tunnel(target string, opened *atomic.Int64) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Header.Get("Proxy-Authorization") != "Basic dTpw" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		server, err := new(net.Dialer).DialContext(r.Context(), "tcp", target)
		if err != nil {
			return
		}
		defer func() { _ = server.Close() }()
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		opened.Add(1)
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		var copying sync.WaitGroup
		copying.Go(func() { _, _ = io.Copy(server, client) })
		_, _ = io.Copy(client, server)
		_ = client.Close()
		copying.Wait()
	}
}

func TestProxyAndCA(t *testing.T) {
	t.Parallel()
	var requests, tunnels atomic.Int64
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Connection", "close")
		_, _ = io.WriteString(w, "%PDF-1.4")
	}))
	defer server.Close()
	proxy := httptest.NewTLSServer(tunnel(server.Listener.Addr().String(), &tunnels))
	defer proxy.Close()
	ca := write(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	proxyURL := strings.Replace(proxy.URL, "//", "//u:p@", 1)
	getenv := func(string) string { return proxyURL }
	load := func(settings ...string) (*Catalog, error) {
		entries := strings.Replace(example(t), "base_url: http://127.0.0.1:8095", "sandbox: true", 1) // the connector's
		return Load(write(t, strings.ReplaceAll(entries, "    sandbox: true\n",
			"    base_url: "+server.URL+"/2023-01\n    "+strings.Join(settings, "\n    ")+"\n")), getenv)
	}

	trusting, err := load("ca_file: "+ca, "proxy_env: PROXY")
	require.NoError(t, err)
	plain, err := load()
	require.NoError(t, err)
	for _, name := range trusting.Names() {
		require.Contains(t, plain.carriers[name].baseURL, server.URL)
		require.ErrorContains(t, plain.carriers[name].carrier.Probe(t.Context()), "certificate", name)
		before := requests.Load()
		_ = trusting.carriers[name].carrier.Probe(t.Context()) // Only the route matters, not the response.
		require.Greater(t, requests.Load(), before, name)
	}

	connect := func() *carrierhttp.Client {
		network, err := egress.Settings{CAFile: ca, ProxyEnv: "PROXY"}.Transport(getenv)
		require.NoError(t, err)
		client, err := carrierhttp.New(carrierhttp.Config{BaseURL: server.URL, Network: network})
		require.NoError(t, err)
		return client
	}
	_, err = connect().Download(t.Context(), server.URL+"/label", nil, carrier.PDF)
	require.NoError(t, err)
	require.Equal(t, requests.Load(), tunnels.Load())

	proxyURL = proxy.URL
	client := connect()
	purchase := client.Request(t.Context(), http.MethodPost, "labels")
	_, result := client.SendOnce(purchase, carrierhttp.JSON, []byte("{}"))
	require.Equal(t, carrier.NotBought, result.Outcome, "a refused tunnel is not in doubt")

	proxyURL = "u:hunter2@proxy"
	_, err = load("proxy_env: PROXY")
	require.ErrorContains(t, err, "proxy_env:")
	require.NotContains(t, err.Error(), "hunter2")
	_, err = load("ca_file: " + os.DevNull)
	require.ErrorContains(t, err, "no PEM certificate")
}
