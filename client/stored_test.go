package client

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredOrder(t *testing.T) {
	t.Parallel()
	got, err := answering(t, func(r *http.Request) (*http.Response, error) {
		require.Equal(t, "/v1/intents/i/order", r.URL.Path)
		return says(http.StatusOK, `{"intent_id": "i", "service_name": "ground", "erased": false, "order": {
			"order_id": "#1", "parcel_no": 1, "service": "03", "weight": {"value": 24, "unit": "oz"},
			"ship_to": {"city": "Reno"}, "references": ["#1"], "metadata": {"wave": "7"}}}`)(r)
	}).StoredOrder(t.Context(), "i")
	require.NoError(t, err)
	require.Equal(t, StoredOrder{IntentID: "i", ServiceName: "ground", Order: LabelRequest{
		OrderText: "#1", ParcelNo: 1, Service: "03", ShipTo: Address{City: "Reno"}, Metadata: &Metadata{"wave": "7"},
		ShipmentOptions: ShipmentOptions{Weight: Weight{24, "oz"}, References: [2]string{"#1"}},
	}}, got)
	require.Equal(t, "7", got.Order.Metadata.Get("wave"))
	require.Empty(t, Label{}.Metadata.Get("wave"))
}

func TestRatesForSendsTheOrder(t *testing.T) {
	t.Parallel()
	quote, err := answering(t, func(r *http.Request) (*http.Response, error) {
		body, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		require.JSONEq(t, `{"order_id": "#1", "parcel_no": 1, "service": "ground", "metadata": {"wave": "7"},
			"ship_to": {"street1": "", "city": "", "postal_code": "97205", "country": "US"}}`, string(body))
		return says(http.StatusOK, `{"rates": [{"service": "03", "service_name": "ground"}], "errors": []}`)(r)
	}).RatesFor(t.Context(), LabelRequest{
		OrderText: "#1", ParcelNo: 1, Service: "ground", ShipTo: Address{PostalCode: "97205", Country: "US"}, Metadata: &Metadata{"wave": "7"},
	})
	require.NoError(t, err)
	require.Equal(t, []Rate{{Service: "03", ServiceName: "ground"}}, quote.Rates)
}
