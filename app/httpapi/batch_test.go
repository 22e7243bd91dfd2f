package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/problem"
)

func (o testOrder) item() string {
	return fmt.Sprintf(`{"idempotency_key": %q, "order": %s}`, o.key, o.body)
}

func (b *testBundle) batch(t *testing.T, items []string, changes ...change) (statuses []int, results []batchResult) {
	t.Helper()
	got := b.ask(t, "POST "+batchPath, `{"orders": [`+strings.Join(items, ",")+`]}`, changes...)
	require.Equal(t, http.StatusOK, got.status, got.body)
	var body batchResponse
	require.NoError(t, json.Unmarshal([]byte(got.body), &body))
	for _, result := range body.Results {
		statuses = append(statuses, result.Status)
	}
	return statuses, body.Results
}

func TestBatch(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("FullBatchIsStoredOnce", func(t *testing.T) {
		t.Parallel()
		var items []string
		for range order.MaxBatchOrders {
			items = append(items, b.order().item())
		}
		for _, want := range []int{202, 409} {
			statuses, results := b.batch(t, items)
			require.Equal(t, slices.Repeat([]int{want}, order.MaxBatchOrders), statuses)
			for i, result := range results {
				require.Contains(t, items[i], `"`+result.Key+`"`)
				require.Positive(t, result.RetryAfter)
			}
		}
	})

	t.Run("KeysAreSharedWithTheHeader", func(t *testing.T) {
		t.Parallel()
		single, batched := b.order(), b.order()
		saved, _ := b.purchase(t, b.accepted(t, single), "%PDF")
		statuses, results := b.batch(t, []string{single.item(), batched.item()}, header("Prefer", "wait=1"))
		require.Equal(t, []int{201, 202}, statuses)
		require.True(t, results[0].Replayed)
		require.Equal(t, saved, string(results[0].Label))
		b.post(t, batched).requireProblem(t, problem.RequestInProgress)
	})

	t.Run("BadOrdersAffectNoOthers", func(t *testing.T) {
		t.Parallel()
		first := b.order()
		bad := func(weight string) string { return strings.Replace(b.order().item(), `_g": 1450`, `_g": `+weight, 1) }
		statuses, _ := b.batch(t, []string{
			first.item(), first.item(), testOrder{key: first.key, body: b.order().body}.item(),
			bad("0"), bad(`1, "weight_g": 2`), bad("\"\xff\""), bad("1" + strings.Repeat(" ", order.MaxBody)),
			`null`, `{"order": {}}`, `{"idempotency_key": 1}`, `{"idempotency_key": "k"}`, "{\"\xff\": 1}",
			b.order().item(),
		})
		require.Equal(t, []int{202, 409, 422, 400, 400, 400, 413, 400, 400, 400, 400, 400, 202}, statuses)
	})

	t.Run("BadEnvelopeStoresNothing", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		for _, body := range []string{
			`[]`, `{}`, `{"orders": []}`, `{"orders": {}}`, `{"orders": [` + o.item() + `], "atomic": true}`,
			`{"orders": [` + o.item() + strings.Repeat(",{}", order.MaxBatchOrders) + `]}`,
		} {
			b.ask(t, "POST "+batchPath, body).requireProblem(t, problem.InvalidRequest)
		}
		b.ask(t, "POST "+batchPath, `{"orders": [], "orders": [`+o.item()+`]}`).requireProblem(t, problem.MalformedJSON)
		b.accepted(t, o)
	})

	t.Run("EachOrderCountsTowardsTheRateLimit", func(t *testing.T) {
		t.Parallel()
		now := time.Now()
		b := setup(t, func(a *api) { a.core.Limits = apicore.NewLimiter(1, func() time.Time { return now }) })
		statuses, _ := b.batch(t, []string{b.order().item(), b.order().item(), b.order().item()})
		require.Equal(t, []int{202, 202, 429}, statuses)
	})
}
