package httpapi

import (
	"encoding/json/v2"
	"net/http"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/outbox/problem"
	"waybill/storage/audit"
	"waybill/test/testdb"
)

const (
	giveUp = `{"verdict": "not_bought_give_up", "actor": "jane", "why": "carrier support, ticket 7", "attempts": 1}`
	sold   = `{"verdict": "bought", "actor": "jane", "why": "invoice 4711, line 12", "account": "A-1",
		"carrier_label_id": "LABEL", "tracking_no": "T-LABEL", "service": "ground", "cost_cents": 600, "currency": "USD"}`
)

// doubtful is an intent that waits for a person, with its order.
func (b *testBundle) doubtful(t *testing.T) (testOrder, uuid.UUID) {
	t.Helper()
	o := b.order()
	id := b.accepted(t, o)
	b.doubt(t, id)
	return o, id
}

func (b *testBundle) settle(t *testing.T, id uuid.UUID, key, body string, changes ...change) answer {
	t.Helper()
	return b.do(t, http.MethodPost, intentsPath+"/"+id.String()+"/settle", body, append([]change{
		header("Content-Type", "application/json"), header(keyHeader, key),
	}, changes...)...)
}

func TestSettle(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("ARepeatIsToldTheSameForEver", func(t *testing.T) {
		t.Parallel()
		o, id := b.doubtful(t)
		key := "settle:" + id.String()
		body := strings.ReplaceAll(sold, "LABEL", id.String())
		first := b.settle(t, id, key, body)
		require.Equal(t, http.StatusOK, first.status, first.body)
		require.Contains(t, first.body, `"verdict":"bought","state":"purchased","label_id":"`)
		require.Empty(t, first.header.Get("Idempotent-Replayed"))
		require.Contains(t, b.post(t, o).body, `"tracking_no":"T-`+id.String()+`"`)
		b.purge(t, o.key)
		for range 2 {
			again := b.settle(t, id, `"`+key+`"`, body)
			require.Equal(t, first.body, again.body)
			require.Equal(t, "true", again.header.Get("Idempotent-Replayed"))
		}
		var actor, why string
		require.NoError(t, b.pool.QueryRow(t.Context(), `
			SELECT c.actor, c.carrier_message
			FROM settlement_keys AS k
			JOIN carrier_calls AS c USING (intent_id, lease_token)
			WHERE k.idem_key = $1`, key).Scan(&actor, &why))
		require.Equal(t, []string{"fulfilment/jane", "invoice 4711, line 12"}, []string{actor, why})
	})

	t.Run("AnUnknownCostIsNotZero", func(t *testing.T) {
		t.Parallel()
		o, id := b.doubtful(t)
		key, body := "settle:"+id.String(), strings.ReplaceAll(sold, "LABEL", id.String())
		for _, cost := range []string{`"cost_cents": 600, "cost_unknown": true`, `"cost_unknown": false`} {
			refused := b.settle(t, id, key, strings.Replace(body, `"cost_cents": 600`, cost, 1)).requireProblem(t, problem.InvalidRequest)
			require.Equal(t, []string{"/cost_cents"}, pointers(refused))
		}
		require.Equal(t, http.StatusOK, b.settle(t, id, key, strings.Replace(body, `"cost_cents": 600`, `"cost_unknown": true`, 1)).status)
		require.Contains(t, b.post(t, o).body, `"cost_unknown":true`)
	})

	t.Run("AnotherBodyOrIntentUnderTheKeyIsRefused", func(t *testing.T) {
		t.Parallel()
		_, id := b.doubtful(t)
		_, other := b.doubtful(t)
		key := "settle:" + id.String()
		require.Equal(t, http.StatusOK, b.settle(t, id, key, giveUp).status)
		for _, got := range []answer{
			b.settle(t, id, key, strings.Replace(giveUp, "ticket 7", "ticket 8", 1)),
			b.settle(t, other, key, giveUp),
		} {
			require.Equal(t, id.String(), got.requireProblem(t, problem.IdempotencyKeyReused).IntentID)
		}
		require.Contains(t, b.get(t, intentsPath+"/"+other.String()).body, `"state":"in_doubt"`)
		// Another caller's key is another key.
		operator := b.newKey(t, "operations", caller.Operator)
		require.Equal(t, http.StatusOK, b.settle(t, other, key, giveUp, as(operator)).status)
	})

	t.Run("WhatIsRefusedLeavesTheKeyFree", func(t *testing.T) {
		t.Parallel()
		o := b.order()
		id := b.accepted(t, o)
		key := "settle:" + id.String()
		told := b.settle(t, id, "", giveUp, without(keyHeader)).requireProblem(t, problem.IdempotencyKeyMissing)
		require.Contains(t, told.Detail, "this settlement", "and no order's key")
		b.settle(t, id, "two words", giveUp).requireProblem(t, problem.IdempotencyKeyInvalid)
		b.settle(t, id, key, giveUp).requireProblem(t, problem.NotSettleable)
		testdb.Exec(t, b.pool, `
			UPDATE label_intents SET state = 'in_doubt', settled_by = 'lookup' WHERE intent_id = $1`, id)
		b.settle(t, id, key, giveUp).requireProblem(t, problem.NotSettleable)
		b.doubt(t, id)
		require.Equal(t, http.StatusOK, b.settle(t, id, key, giveUp).status)
		b.settle(t, id, key+":again", giveUp).requireProblem(t, problem.NotSettleable)
		b.purge(t, o.key)
		b.settle(t, id, key+":again", giveUp).requireProblem(t, problem.NotSettleable)
		b.settle(t, uuid.New(), key+":again", giveUp).requireProblem(t, problem.NotFound)
	})

	t.Run("ALabelThatIsAnotherIntentsIsRefused", func(t *testing.T) {
		t.Parallel()
		_, id := b.doubtful(t)
		body := strings.ReplaceAll(sold, "LABEL", id.String())
		require.Equal(t, http.StatusOK, b.settle(t, id, "settle:"+id.String(), body).status)
		_, other := b.doubtful(t)
		key := "settle:" + other.String()
		document := b.settle(t, other, key, body).requireProblem(t, problem.InvalidRequest)
		require.Contains(t, pointers(document), "/carrier_label_id")
		require.Equal(t, http.StatusOK, b.settle(t, other, key, giveUp).status)
	})

	t.Run("ManyAtOnceAreOneSettlement", func(t *testing.T) {
		t.Parallel()
		_, id := b.doubtful(t)
		body := strings.Replace(giveUp, "give_up", "try_again", 1)
		answers := b.atOnce(t, 8, func(int) answer { return b.settle(t, id, "settle:"+id.String(), body) })
		for _, got := range answers {
			require.Equal(t, http.StatusOK, got.status, got.body)
			require.Equal(t, answers[0].body, got.body)
		}
		n := testdb.Value[int](t, b.pool, `
			SELECT count(*) FROM carrier_calls WHERE intent_id = $1 AND kind = 'settle'`, id)
		require.Equal(t, 1, n)
	})

	// Two intents have two locks; the key is one.
	t.Run("OneKeyAtOnceSettlesOneIntent", func(t *testing.T) {
		t.Parallel()
		ids := make([]uuid.UUID, 8)
		for i := range ids {
			_, ids[i] = b.doubtful(t)
		}
		settled, named := []string{}, map[string]bool{}
		for _, got := range b.atOnce(t, len(ids), func(i int) answer { return b.settle(t, ids[i], "settle:"+ids[0].String(), giveUp) }) {
			if got.status == http.StatusOK {
				var body settledBody
				require.NoError(t, json.Unmarshal([]byte(got.body), &body))
				settled = append(settled, body.IntentID)
				continue
			}
			named[got.requireProblem(t, problem.IdempotencyKeyReused).IntentID] = true
		}
		require.Len(t, settled, 1)
		require.Equal(t, map[string]bool{settled[0]: true}, named)
	})

	for name, tt := range map[string]struct{ body, pointer string }{
		"NoVerdict":     {`{"actor": "jane", "why": "x"}`, "/verdict"},
		"OtherVerdict":  {strings.Replace(giveUp, "not_bought_give_up", "maybe", 1), "/verdict"},
		"Nobody":        {strings.Replace(giveUp, "jane", " ", 1), "/actor"},
		"NoReason":      {strings.Replace(giveUp, "carrier support, ticket 7", "", 1), "/why"},
		"ALongReason":   {strings.Replace(giveUp, "carrier", strings.Repeat("x", audit.MaxReason), 1), "/why"},
		"NoAttempts":    {strings.Replace(giveUp, `, "attempts": 1`, "", 1), "/attempts"},
		"NoAttempt":     {strings.Replace(giveUp, `"attempts": 1`, `"attempts": 0`, 1), "/attempts"},
		"NoLabel":       {strings.Replace(giveUp, "not_bought_give_up", "bought", 1), "/tracking_no"},
		"ALabelTooMany": {strings.Replace(sold, "bought", "not_bought_give_up", 1), ""},
		"NoCurrency":    {strings.Replace(sold, "USD", "usd", 1), "/currency"},
		"ANegativeCost": {strings.Replace(sold, "600", "-1", 1), "/cost_cents"},
		"UnknownMember": {strings.Replace(giveUp, "actor", "who", 1), "/who"},
	} {
		t.Run("Refuses"+name, func(t *testing.T) {
			t.Parallel()
			c := theContract()
			require.Error(t, validate(t, c.schema(c.at(c.root, "components", "schemas", "SettleRequest")), tt.body))
			_, id := b.doubtful(t)
			document := b.settle(t, id, "settle:"+id.String(), tt.body).requireProblem(t, problem.InvalidRequest)
			require.Contains(t, pointers(document), tt.pointer)
		})
	}
}
