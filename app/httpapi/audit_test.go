package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestVoidAndCancelAreAuditedOnceUnderTheKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, label := b.bought(t)
	for _, path := range []string{label, "/v1/intents/" + b.accepted(t, b.order()).String()} {
		for _, got := range b.atOnce(t, 4, func(int) answer { return b.void(t, path) }) {
			require.Less(t, got.status, http.StatusMultipleChoices, got.body)
		}
	}
	actions := testdb.Value[[]string](t, b.pool, `
		SELECT array_agg(action ORDER BY entry_id) FROM audit_log JOIN api_keys ON actor = caller_id || '/key:' || key_id`)
	require.Equal(t, []string{"intent.void", "intent.cancel"}, actions)
}
