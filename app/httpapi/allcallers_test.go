package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/outbox/problem"
)

func TestIntentsOfAllCallers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	own, ownID := b.doubtful(t)
	theirs := b.order()
	theirID := b.accepted(t, theirs, as(b.other))
	b.doubt(t, theirID)
	b.accepted(t, b.order(), as(b.other)) // is in no doubt
	const doubts = intentsPath + "?state=in_doubt"
	operator := as(b.newKey(t, "operations", caller.Operator))

	t.Run("AreListedForOperators", func(t *testing.T) {
		t.Parallel()
		// The one key may also read its own labels, the other nothing else.
		for _, key := range []change{as(b.key), operator} {
			first := b.get(t, doubts+"&callers=all&limit=1", key)
			require.Contains(t, first.body, `"intent_id":"`+ownID.String()+`","caller_id":"fulfilment"`)
			second := b.get(t, doubts+"&callers=all&limit=1&cursor="+first.listed(t).Next, key)
			require.Contains(t, second.body, `"intent_id":"`+theirID.String()+`","caller_id":"returns"`)
			require.Empty(t, second.listed(t).Next)
		}
		ofOrder := b.get(t, doubts+"&callers=all&order_id="+strconv.FormatInt(theirs.id, 10), operator).listed(t)
		require.Len(t, ofOrder.Intents, 1)
		require.Equal(t, theirID, ofOrder.Intents[0].ID)
	})

	t.Run("AreReadByOperators", func(t *testing.T) {
		t.Parallel()
		// In any state, with the timeline: what a settlement has come to is seen as well.
		id := b.accepted(t, b.order(), as(b.other))
		b.purchase(t, id, "")
		got := b.get(t, intentsPath+"/"+id.String()+"?callers=all", operator)
		require.Equal(t, http.StatusOK, got.status)
		require.Contains(t, got.body, `"caller_id":"returns","state":"purchased"`)
		require.Contains(t, got.body, `"kind":"buy","outcome":"bought"}]`)
		b.get(t, intentsPath+"/"+uuid.New().String()+"?callers=all", operator).requireProblem(t, problem.NotFound)
		b.get(t, intentsPath+"/x?callers=all", operator).requireProblem(t, problem.NotFound)
	})

	t.Run("AreNobodysWithoutTheScopeAndTheParameter", func(t *testing.T) {
		t.Parallel()
		reader := as(b.newKey(t, "fulfilment", caller.LabelsWrite, caller.LabelsRead, caller.FinanceRead))
		for _, path := range []string{doubts + "&callers=all", intentsPath + "/" + theirID.String() + "?callers=all", intentsPath + "/" + ownID.String() + "?callers=all"} {
			told := b.get(t, path, reader).requireProblem(t, problem.Forbidden)
			require.Equal(t, "callers=all needs an API key with the scope operator.", told.Detail)
			b.get(t, path, without("Authorization")).requireProblem(t, problem.Unauthenticated)
		}
		// b.key has the scope too, and does not say that it means all.
		for _, key := range []change{reader, as(b.key)} {
			page := b.get(t, doubts, key)
			require.Len(t, page.listed(t).Intents, 1)
			alone := b.get(t, intentsPath+"/"+ownID.String(), key)
			require.Equal(t, http.StatusOK, alone.status)
			byKey := b.get(t, intentsPath+"?idempotency_key="+own.key, key)
			require.Equal(t, alone.body, byKey.body)
			require.NotContains(t, page.body+alone.body, "caller_id")
			require.Equal(t, `{"intents":[]}`, b.get(t, intentsPath+"?order_id="+strconv.FormatInt(theirs.id, 10), key).body)
			b.get(t, intentsPath+"/"+theirID.String(), key).requireProblem(t, problem.NotFound)
			b.get(t, intentsPath+"?idempotency_key="+theirs.key, key).requireProblem(t, problem.NotFound)
		}
		// A place in the list of all is none in one's own.
		next := b.get(t, doubts+"&callers=all&limit=1", operator).listed(t).Next
		b.get(t, doubts+"&limit=1&cursor="+next).requireProblem(t, problem.InvalidRequest)
		for _, path := range []string{doubts, intentsPath + "/" + theirID.String()} {
			require.Contains(t, b.get(t, path, operator).requireProblem(t, problem.Forbidden).Detail, "labels:read")
		}
	})

	t.Run("AreAskedForInOneWay", func(t *testing.T) {
		t.Parallel()
		for _, query := range []string{"callers=", "callers=returns", "callers=ALL", "callers=all&callers=all"} {
			for _, path := range []string{doubts + "&", intentsPath + "/" + theirID.String() + "?"} {
				told := b.get(t, path+query, operator).requireProblem(t, problem.InvalidRequest)
				require.Contains(t, told.Detail, "Send callers=all, once")
			}
		}
		for _, query := range []string{"&state=in_doubt&idempotency_key=" + theirs.key, "&idempotency_key=" + theirs.key} {
			told := b.get(t, intentsPath+"?callers=all"+query, operator).requireProblem(t, problem.InvalidRequest)
			require.Contains(t, told.Detail, "keys belong to one caller")
		}
		b.get(t, doubts+"&callers=all&caller_id=returns", operator).requireProblem(t, problem.InvalidRequest)
		require.Contains(t, b.get(t, "/v1/labels?callers=all").requireProblem(t, problem.InvalidRequest).Detail, "Unknown query parameter")
	})
}

// TestOperatorsSeeWhoDecidedAndWhy, and what the carrier had said. Callers see neither.
func TestOperatorsSeeWhoDecidedAndWhy(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, id := b.doubtful(t)
	b.inTx(t, func(ctx context.Context, tx pgx.Tx) {
		exec(ctx, t, tx, `
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
			VALUES ($1, 'buy', 'unknown', 'outcome_unknown', 'E99', 'ask Tom at the depot')`, id)
	})
	require.Equal(t, http.StatusOK, b.settle(t, id, "settle:1", giveUp).status)

	operator := as(b.newKey(t, "operations", caller.Operator))
	told := b.get(t, intentsPath+"/"+id.String()+"?callers=all", operator).body
	require.Contains(t, told, `"carrier_code":"E99","carrier_message":"ask Tom at the depot"}`)
	require.Contains(t, told, `"actor":"fulfilment/jane","why":"carrier support, ticket 7"}`)

	told = b.get(t, intentsPath+"/"+id.String()).body
	require.Contains(t, told, `"kind":"settle"`)
	for _, word := range []string{"Tom", "jane", "ticket"} {
		require.NotContains(t, told, word)
	}
}
