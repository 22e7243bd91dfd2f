package httpapi

import (
	"encoding/json/v2"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/outbox/events"
	"waybill/webhook"
)

// TestContractHasTheEvents: what endpoints are sent is what the contract says of it.
func TestContractHasTheEvents(t *testing.T) {
	t.Parallel()
	c := theContract()
	event := c.at(c.root, "components", "schemas", "WebhookEvent")
	types := []string{"test"}
	for _, name := range events.Types {
		types = append(types, string(name))
	}
	require.ElementsMatch(t, types, texts(c.at(event, "properties", "type").object["enum"]))

	// Of this many members, each is described.
	purchase := webhook.Event{Type: "intent.purchased", Timestamp: time.Now().UTC(), Data: webhook.Data{
		IntentID: new(uuid.New()), OrderID: new(int64(1)), ParcelNo: new(int32(1)), LabelVersion: new(int32(1)), Carrier: new("sim"),
		LabelID: new(uuid.New()), TrackingNo: new("TRK1"), CostCents: new(int64(0)), Currency: new("USD"), Revision: new(int32(1)),
		Shop: "eu", OrderText: "#1", Reason: "cancelled", Discarded: "cancelled", CostUnknown: true, Test: true,
	}}
	for _, e := range []webhook.Event{purchase, {Type: "test", Timestamp: time.Now().UTC()}} {
		body, err := json.Marshal(e)
		require.NoError(t, err)
		require.NoError(t, validate(t, c.schema(event), string(body)))
	}
}
