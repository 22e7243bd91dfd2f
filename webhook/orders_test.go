package webhook

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/query"
)

func TestCancellationNamesTheOrderAsSent(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	endpoint, _ := w.endpoint(r.url)
	first := query.Parcel{ParcelNo: 1, LabelVersion: 1}
	for i, p := range []query.Parcel{
		first.WithOrder("", "7", true), first.WithOrder("eu", "7", false), first.WithOrder("eu", `#"7"`, true),
	} {
		a, err := w.box.Orders.Accept(t.Context(), accept.Submission{CallerID: "fulfilment", Key: p.Shop + p.Order(), RequestID: "r", Carrier: "sim", Parcel: p})
		require.NoError(t, err)
		_, err = w.box.Cancel(t.Context(), "fulfilment", a.IntentID, "")
		require.NoError(t, err)
		w.ring(endpoint)

		body := r.all()[i].body
		require.Contains(t, string(body), `"order_id":`+string(p.OrderJSON())+`,`)
		var e Event
		require.NoError(t, json.Unmarshal(body, &e))
		require.Equal(t, []string{"intent.rejected", "cancelled", p.Shop}, []string{e.Type, e.Data.Reason, e.Data.Shop})
		again, err := json.Marshal(e)
		require.NoError(t, err)
		require.Equal(t, body, again)
	}
}

func TestUnknownPriceIsNotZero(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	endpoint, _ := w.endpoint(r.url)
	w.buy()
	w.exec(`UPDATE labels SET cost_cents = 0, cost_unknown = true, test_mode = true`)
	w.ring(endpoint)
	require.Contains(t, string(r.all()[0].body), `"cost_unknown":true,"test":true`)
	require.NotContains(t, string(r.all()[0].body), "cost_cents")
}

func TestEventSaysWhatAShippingEmailNeeds(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	w.sender.cfg.TrackingURL = func(account, service, _ string) string { return "https://example.com/" + account + "/" + service }
	endpoint, _ := w.endpoint(r.url)
	w.buy()
	w.ring(endpoint)
	w.exec(`UPDATE label_intents SET request = request::jsonb || '{"return": true}' WHERE intent_id = $1`, w.buy().ID)
	w.ring(endpoint)
	outbound, inbound := string(r.all()[0].body), string(r.all()[1].body)
	require.Contains(t, outbound, `"service":"ground"`)
	require.Contains(t, outbound, `"tracking_url":"https://example.com/sim/ground"`)
	require.NotContains(t, outbound, `"return"`)
	require.Contains(t, inbound, `"return":true`)
}

func TestEventCarriesTheLabelsWarning(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	endpoint, _ := w.endpoint(r.url)
	w.buy()
	w.exec(`UPDATE labels SET warning = 'duties_not_prepaid'`)
	w.ring(endpoint)
	require.Contains(t, string(r.all()[0].body), `"warning":"duties_not_prepaid"`)
}

func TestEventCarriesMetadataUntilItIsErased(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	endpoint, _ := w.endpoint(r.url)
	for i, erased := range []bool{false, true} {
		p := query.Parcel{OrderID: int64(i + 1), ParcelNo: 1, LabelVersion: 1}
		a, err := w.box.Orders.Accept(t.Context(), accept.Submission{
			CallerID: "fulfilment", Key: p.Order(), RequestID: "r", Carrier: "sim", Parcel: p,
			Metadata: query.NewMetadata(map[string]string{"wave": `"7" <b>`}),
		})
		require.NoError(t, err)
		_, err = w.box.Cancel(t.Context(), "fulfilment", a.IntentID, "")
		require.NoError(t, err)
		want := &map[string]string{"wave": `"7" <b>`}
		if erased {
			_, err = w.box.Maintenance.EraseOrder(t.Context(), "", p.Order(), "ada", "asked")
			require.NoError(t, err)
			want = nil
		}
		w.ring(endpoint)

		var e Event
		require.NoError(t, json.Unmarshal(r.all()[i].body, &e))
		require.Equal(t, want, e.Data.Metadata)
	}
}

// UnmarshalJSON reads order_id into OrderID or OrderText, as a receiver would.
func (d *Data) UnmarshalJSON(text []byte) error {
	wire := struct {
		OrderID jsontext.Value `json:"order_id"`
		Rest    *dataFields    `json:",embed"`
	}{Rest: (*dataFields)(d)}
	if err := json.Unmarshal(text, &wire); err != nil || wire.OrderID == nil {
		return err
	}
	if wire.OrderID.Kind() == '"' {
		return json.Unmarshal(wire.OrderID, &d.OrderText)
	}
	return json.Unmarshal(wire.OrderID, &d.OrderID)
}
