package client

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// Every request of a check has validate_only, including those that follow a failure, and the orders of one shop's order stay together.
func TestCheckBatchRepeatsOnlyChecks(t *testing.T) {
	t.Parallel()
	const passed, limited = `{"check": {"choices": []}}`, `{"retry_after": 40, "problem": {"code": "rate_limited"}}`
	results := func(each ...string) transport {
		return says(http.StatusOK, fmt.Sprintf(`{"results": [%s]}`, strings.Join(each, ",")))
	}
	responses := []transport{
		means(http.StatusRequestEntityTooLarge, BodyTooLarge, ""),
		lost,
		results(passed), // One result is missing.
		results(passed, limited),
		results(passed, `{"problem": {"code": "idempotency_key_reused"}}`),
		results(passed),
	}
	synctest.Test(t, func(t *testing.T) {
		var sent []string
		started := time.Now()
		got := answering(t, func(r *http.Request) (*http.Response, error) {
			body, err := io.ReadAll(r.Body)
			require.NoError(t, err)
			require.True(t, gjson.GetBytes(body, "validate_only").Bool())
			sent = append(sent, gjson.GetBytes(body, "orders.#.order.order_id").Raw)
			return responses[len(sent)-1](r)
		}).CheckBatch(t.Context(), []LabelRequest{{OrderID: 1}, {OrderID: 2}, {OrderText: "1"}})
		require.Equal(t, []string{`[1,"1",2]`, `[1,"1"]`, `[1,"1"]`, `[1,"1"]`, `[1,"1"]`, `[2]`}, sent)
		require.GreaterOrEqual(t, time.Since(started), 40*time.Second)
		require.NoError(t, got[0].Err)
		require.NoError(t, got[1].Err)
		require.ErrorIs(t, got[2].Err, IdempotencyKeyReused)
	})
}
