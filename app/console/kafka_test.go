package console

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestWebhooksPageShowsKafkaTopics(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id, err := v.Webhooks.CreateTopic(t.Context(), "shop", "label-events", nil)
	require.NoError(t, err)
	v.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, failures, tries)
		VALUES ($1, gen_random_uuid(), 'test', 1, '[{"at": "2026-01-01T00:00:00Z", "outcome": "refused", "reason": "MESSAGE_TOO_LARGE"}]')`, id)
	page := v.get("/webhooks").requireStatus(t, http.StatusOK).body
	require.Contains(t, page, "Kafka topic label-events")
	require.Contains(t, page, ": MESSAGE_TOO_LARGE")

	v.post("/webhooks/"+id.String()+"/undelivered").requireStatus(t, http.StatusSeeOther)
	require.Equal(t, "0", v.value(`SELECT failures::text FROM webhook_deliveries`))
}
