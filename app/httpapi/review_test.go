package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/reconcile/store"
)

func TestFindingGroups(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	const filter = "?invoice_no=007&group=billed_no_label&cause=billed_no_label&currency=usd"
	got := b.get(t, "/v1/finding-groups"+filter)
	got.requireJSON(t, http.StatusOK, `{"findings": 2, "cents": {"USD": 400}, "groups": [
		{"carrier": "sim", "group": "billed_no_label", "findings": 2, "causes": [{"cause": "billed_no_label", "cents": {"USD": 400}}]}]}`)
	var review store.Review
	require.NoError(t, json.Unmarshal([]byte(got.body), &review))
	decide := func(query, action string) answer {
		return b.ask(t, "PUT /v1/finding-groups/decision"+query, fmt.Sprintf(`{"action": %q, "digest": %q, "actor": "ann", "why": "w"}`, action, review.Digest))
	}
	decide("", "ack").requireProblem(t, problem.InvalidRequest)
	decide(filter+"&limit=1", "ack").requireProblem(t, problem.InvalidRequest)
	decide(filter, "credit").requireProblem(t, problem.InvalidRequest)
	b.ask(t, "PUT /v1/finding-groups/decision", `{"action": "ack", "actor": "ann", "why": "w"}`).requireProblem(t, problem.InvalidRequest)
	decide(filter, "ack").requireJSON(t, http.StatusOK, `{"changed": 2}`)
	decide(filter, "ack").requireJSON(t, http.StatusOK, `{"changed": 0}`)

	b.get(t, "/v1/finding-groups"+filter).requireJSON(t, http.StatusOK, `{"findings": 0, "cents": {}, "groups": []}`)
	b.get(t, "/v1/finding-groups?state=x").requireProblem(t, problem.InvalidRequest)
	b.get(t, findingsPath).requireJSON(t, http.StatusOK, `{"findings": [{"tracking_no": "C", "cause": "billed_no_label"}]}`)
	b.get(t, b.invoicePath(t, "007")).requireJSON(t, http.StatusOK, `{"invoice": {"to_pay_cents": 400},
		"quoted_cents": 0, "causes": [{"cause": "billed_no_label", "count": 2, "cents": 400, "routine_cents": 0}]}`)

	id := b.financeList(t, as(b.key), findingsPath+"?state=waiting", "finding_id")[0]
	require.Equal(t, "finding_id,invoice_no,tracking_no,cause,quoted,difference,credited,currency\n", b.get(t, fmt.Sprint(findingsPath, "/", id, "/parcels.csv")).body)
	b.get(t, findingsPath+"/F-0/parcels.csv").requireProblem(t, problem.NotFound)
}
