package catalog

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
)

func TestEveryKindReportsTransportErrorsWithoutTheCarriersText(t *testing.T) {
	t.Parallel()
	failing := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte(`{"error": {"code": "not_sent", "message": "Marigold Lane"}}`))
	})
	untrusted, responding := httptest.NewTLSServer(failing), httptest.NewServer(failing)
	t.Cleanup(untrusted.Close)
	t.Cleanup(responding.Close)
	address := carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"}
	for url, want := range map[string]string{
		"http://" + carriertest.Nowhere(t):               "connection refused",
		"https://" + responding.Listener.Addr().String(): "server gave HTTP response to HTTPS client",
		untrusted.URL:  "x509: ",
		responding.URL: "^$",
	} {
		text := regexp.MustCompile(`(?m)^ +base_url:.*\n`).ReplaceAllString(example(t), "")
		text = regexp.MustCompile(`(?m)^    kind:.*\n`).ReplaceAllString(text, "${0}    base_url: "+url+"/2023-01\n")
		c, err := Load(write(t, text), testKey)
		require.NoError(t, err)
		require.Len(t, regexp.MustCompile(`(?m)^    base_url`).FindAllString(text, -1), len(c.Names()), "every account must stay on this machine")
		for _, name := range c.Names() {
			adapter, _ := c.Carrier(name)
			p := carrier.Purchase{
				CarrierKey: "carrier:shop:1", Reference: "R1",
				Shipment: carrier.Shipment{Service: "ground", WeightG: 500, Format: "pdf", ShipFrom: address, ShipTo: address},
			}
			var result carrier.Result
			if preparer, ok := adapter.(carrier.Preparer); ok {
				result = preparer.Prepare(t.Context(), p).Refusal
			} else {
				result = adapter.Buy(t.Context(), p)
			}
			require.Regexp(t, want, result.TransportError, "%s: %+v", name, result)
			if prober, ok := adapter.(carrier.Prober); ok && url != responding.URL {
				require.ErrorContains(t, prober.Probe(t.Context()), want, name)
			}
		}
	}
}
