package httpapi

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/order"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/test/testdb"
)

func (o testOrder) checked() testOrder {
	o.body = strings.Replace(o.body, "{", `{"validate_only": true, `, 1)
	return o
}

func (o testOrder) with(old, replacement string) testOrder {
	o.body = strings.Replace(o.body, old, replacement, 1)
	return o
}

// sendBatch returns the results of a batch whose envelope has further fields.
func (b *testBundle) sendBatch(t *testing.T, fields string, orders ...testOrder) []gjson.Result {
	t.Helper()
	var items []string
	for _, o := range orders {
		items = append(items, o.item())
	}
	got := b.ask(t, "POST "+batchPath, `{`+fields+`"orders": [`+strings.Join(items, ",")+`]}`)
	require.Equal(t, http.StatusOK, got.status, got.body)
	return gjson.Get(got.body, "results").Array()
}

const onlyCheck = `"validate_only": true, `

// rowCounts counts the rows of every table that a request could write to, except those of API keys.
func (b *testBundle) rowCounts(t *testing.T) []string {
	t.Helper()
	return testdb.Column[string](t, b.pool, `
		SELECT tablename || query_to_xml(format('SELECT count(*) FROM %I', tablename), false, true, '')::text
		FROM pg_tables WHERE schemaname = 'public' ORDER BY 1`)
}

func TestCheckingAnOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("DescribesWhatWouldBeBought", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "1"}
		sent := o.version(1, 1, "").with(`"NV"`, `"Texas"`)
		got := b.post(t, sent.checked(), header("Prefer", "wait=30"))
		require.Equal(t, http.StatusOK, got.status, got.body)
		require.Empty(t, got.header.Get("Retry-After"))
		require.Equal(t, `["1",[{"carrier":"sim","service":"ground"}],[],["/ship_to/state"],["/ship_to/postal_code"]]`,
			gjson.Get(got.body, "[order_id,choices,skipped,normalized,warnings.#.pointer,intent_id]").Raw)
		require.Equal(t, "[]", o.read("intents"))
		require.Equal(t, "[]", gjson.Get(b.post(t, o.version(1, 1, "").checked()).body, "warnings").Raw)

		id := b.accepted(t, sent.with("{", `{"validate_only": false, `))
		require.Equal(t, id, b.post(t, sent.checked()).intentID(t))
		b.purchase(t, id, "%PDF")
		got = b.post(t, sent.checked())
		require.Equal(t, http.StatusOK, got.status, "a check never returns a label")
		require.Equal(t, id, got.intentID(t))
		require.Equal(t, "[]", gjson.Get(got.body, "choices").Raw, "today's choices are not those of the stored order")
	})

	t.Run("ReturnsTheErrorsOfStoredOrders", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "2"}
		saved := b.end(t, b.accepted(t, o.version(1, 1, "")), machine.Rejected, problem.CarrierRejected)
		require.Equal(t, saved, b.post(t, o.version(1, 1, "").checked()).body)
		b.post(t, o.version(1, 1, "").with("900", "901").checked()).requireProblem(t, problem.IdempotencyKeyReused)
		require.Empty(t, b.post(t, o.version(1, 1, "").checked(), as(b.other)).requireProblem(t, problem.ParcelAlreadyLabelled).IntentID)
		b.post(t, o.version(1, 3, "").checked()).requireProblem(t, problem.LabelVersionConflict)
		o.set(true)
		b.post(t, o.version(2, 1, "").checked()).requireProblem(t, problem.OrderStopped)
	})

	t.Run("NeverBuysWhenTheFieldIsMisplaced", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "3"}
		sent := o.version(1, 1, "")
		for _, field := range []string{`"validate_only": "true"`, `"validate_only": 1`, `"validateOnly": true`} {
			b.post(t, sent.with("{", "{"+field+", ")).requireProblem(t, problem.InvalidRequest)
			b.ask(t, "POST "+batchPath, `{`+field+`, "orders": [`+sent.item()+`]}`).requireProblem(t, problem.InvalidRequest)
		}
		b.ask(t, "POST "+labelsPath+"?validate_only=true", sent.body, header(keyHeader, sent.key)).requireProblem(t, problem.InvalidRequest)
		b.ask(t, "POST "+batchPath+"?validateOnly=true", `{"orders": [`+sent.item()+`]}`).requireProblem(t, problem.InvalidRequest)
		require.True(t, b.sendBatch(t, onlyCheck, sent.with("{", `{"validate_only": false, `))[0].Get("check").Exists())
		require.True(t, b.sendBatch(t, `"validate_only": false, `, sent.checked())[0].Get("check").Exists())
		require.Equal(t, "[]", o.read("intents"))
	})

	t.Run("ComparesTheOrdersOfABatch", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "4"}
		first := o.version(1, 1, "")
		otherKey := first.with("900", "901")
		otherKey.key = "a"
		var got []string
		for _, result := range b.sendBatch(t, onlyCheck,
			o.version(1, 3, ""), o.version(1, 2, asReturn), first, first, otherKey, first.with("900", "902"),
			o.version(2, 1, "").with("89501", "895"), o.version(2, 2, ""),
		) {
			got = append(got, result.Get("[status,problem.code,problem.intent_id,check.intent_id]").Raw)
		}
		require.Equal(t, []string{
			`[200]`, `[200]`, `[200]`, `[200]`, `[409,"parcel_already_labelled"]`, `[422,"idempotency_key_reused"]`,
			`[400,"invalid_request"]`, `[409,"label_version_conflict"]`,
		}, got)
	})
}

func TestTheFirstOfTwoConflictingOrdersWins(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var orders []testOrder
	for n := range 50 {
		o := shopOrder{b, t, "a", fmt.Sprint(n)}
		rival := o.version(2, 1, "").with("900", "901")
		rival.key = fmt.Sprint("a", n)
		orders = append(orders, o.version(2, 1, ""), rival, o.version(1, 1, `"pieces": `+threePieces+`, `))
	}
	for _, fields := range []string{onlyCheck, ""} {
		for i, result := range b.sendBatch(t, fields, orders...) {
			require.Equal(t, i%3 > 0, result.Get("problem.code").Str == string(problem.ParcelAlreadyLabelled), "%s%d: %s", fields, i, result)
		}
	}
}

// generated returns an order that has a shop's usual mistakes, or that meets one of the orders of earlier batches.
func generated(rng *rand.Rand, o shopOrder) testOrder {
	var fields string
	switch rng.IntN(12) {
	case 0:
		fields = asReturn
	case 1:
		fields = `"pieces": ` + threePieces + `, `
	case 2:
		fields = `"failover": {"alternatives": [{"carrier": "nobody", "service": "ground"}]}, `
	case 3:
		fields = `"buy_by": "2020-01-01T00:00:00Z", `
	}
	sent := o.version(1+rng.IntN(2), 1+rng.IntN(5)/4, fields)
	mistakes := [][2]string{{"89501", "895"}, {"900", "0"}, {"900", "950"}, {"900", "900000"}, {"ground", "rocket"}, {"Reno", ""}, {"NV", "TX"}, {`"US"`, `"DE"`}}
	if n := rng.IntN(3 * len(mistakes)); n < len(mistakes) {
		sent = sent.with(mistakes[n][0], mistakes[n][1])
	}
	if rng.IntN(10) == 0 {
		sent.key += ":again"
	}
	return sent
}

func TestACheckRefusesWhatAPurchaseRefuses(t *testing.T) {
	t.Parallel()
	b, rng, seen := setup(t), rand.New(rand.NewPCG(1, 2)), map[string]int{}
	for batch := range 10_000 / order.MaxBatchOrders {
		orders := make([]testOrder, order.MaxBatchOrders)
		for i := range orders { // Four batches in a row have the same order numbers.
			o := shopOrder{b, t, fmt.Sprint("shop", batch/4), fmt.Sprint(i)}
			if orders[i] = generated(rng, o); rng.IntN(100) == 0 {
				o.set(true)
			}
		}
		before := b.rowCounts(t)
		checked := b.sendBatch(t, onlyCheck, orders...)
		require.Equal(t, before, b.rowCounts(t))
		for i, sent := range b.sendBatch(t, "", orders...) {
			const refusal = "[status,problem.code,problem.detail,problem.errors,problem.intent_id]"
			code := sent.Get("problem.code").Str
			if seen[code]++; code == "" || code == string(problem.RequestInProgress) {
				require.Equal(t, sent.Get("problem.intent_id").Raw, checked[i].Get("check.intent_id").Raw)
				require.Equal(t, "[200]", checked[i].Get(refusal).Raw, orders[i].body)
			} else {
				require.Equal(t, sent.Get(refusal).Raw, checked[i].Get(refusal).Raw, orders[i].body)
			}
		}
	}
	for _, code := range []problem.Code{
		"", problem.RequestInProgress, problem.InvalidRequest, problem.IdempotencyKeyReused, problem.ParcelAlreadyLabelled, problem.LabelVersionConflict, problem.OrderStopped,
	} {
		require.Greater(t, seen[string(code)], 20, code)
	}
}
