package httpapi

import (
	"net/http"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

func TestMistakesInABodyNameTheRemedy(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, tt := range []struct{ field, value, pointer, detail string }{
		{"servce", `"ground"`, "/servce", `is not a known field. Did you mean "service"?`},
		{"labelFormat", `"zpl"`, "/labelFormat", `is not a known field. Did you mean "label_format"?`},
		{"from_address", `{}`, "/from_address", `is not a known field. Did you mean "ship_from"?`},
		{"parcel", `{}`, "/parcel", "is not a known field. Give weight_g or weight, and dimensions_mm or dimensions, without an enclosing object."},
		{"failover", `{"alternatives": [{"carrier": "sim", "service": "express", "x": 1}]}`, "/failover/alternatives/0/x", "is not a known field. The fields are: carrier, service."},
		{"failover", `{"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "cheapst"}`, "/failover/strategy", `must be in_order or cheapest. Did you mean "cheapest"?`},
		{"label_format", `"zlp"`, "/label_format", `must be pdf, png or zpl. Did you mean "zpl"?`},
		{"signature", `"adlut"`, "/signature", `must be one of none, standard, adult. Did you mean "adult"?`},
		{"service", `"grund"`, "/service", `must be one of ground, express, overnight. Did you mean "ground"?`},
		{"service", `"wb_live_pasted_by_mistake"`, "/service", "must be one of ground, express, overnight"},
		{"carrier", `"smi"`, "/carrier", `must be one of sim. Did you mean "sim"?`},
		{"dimensions", `{"length": 1, "width": 1, "height": 1, "unit": "inches"}`, "/dimensions/unit", `must be one of cm, in, mm. Did you mean "in"?`},
	} {
		got := b.post(t, orderWith("k", tt.field, tt.value)).requireProblem(t, problem.InvalidRequest)
		require.Equal(t, []carrier.FieldError{{Pointer: tt.pointer, Detail: tt.detail}}, got.Errors)
	}

	got := b.post(t, testOrder{key: "k", body: "{\n  \"city\": \"Zürich\" x}"}).requireProblem(t, problem.MalformedJSON)
	require.Contains(t, got.Detail, "(line 2, column 20)")
	got = b.do(t, http.MethodPost, voidsPath, `{"ids": []}`, asJSON).requireProblem(t, problem.InvalidRequest)
	require.Equal(t, `is not a known field. Did you mean "label_ids"?`, got.Errors[0].Detail)
}

func TestMistakesInAQueryNameTheRemedy(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for query, want := range map[string]string{
		"?oder_id=1":       `Unknown query parameter "oder_id". Did you mean "order_id"? Supported: order_id,`,
		"?tracking_code=1": `Did you mean "tracking_no"?`,
		"?status=activ":    `Did you mean "active"?`,
		"?state=purchased": "use status",
		"?sort=desc":       "oldest, newest",
		"?state=voidd":     `Did you mean "voided"?`,
		"?" + b.key:        "Unknown query parameter. Supported:",
	} {
		require.Contains(t, b.get(t, labelsPath+query).requireProblem(t, problem.InvalidRequest).Detail, want)
	}
	require.Contains(t, b.get(t, intentsPath+"?stat=pending").requireProblem(t, problem.IdempotencyKeyMissing).Detail, `Did you mean "state"?`)
}

func TestPrintsTakeEitherNameForTheirList(t *testing.T) {
	t.Parallel()
	b := setup(t)
	list := `["` + uuid.New().String() + `"]`
	for _, name := range []string{"ids", "label_ids"} {
		got := b.do(t, http.MethodPost, printsPath, `{"`+name+`": `+list+`}`, asJSON).requireProblem(t, problem.LabelsNotPrintable)
		require.Len(t, got.Unprintable, 1)
		got = b.do(t, http.MethodPost, printsPath, `{"`+name+`": "one"}`, asJSON).requireProblem(t, problem.InvalidRequest)
		require.Equal(t, carrier.FieldError{Pointer: "/" + name, Detail: "must be an array"}, got.Errors[0])
	}
	both := b.do(t, http.MethodPost, printsPath, `{"ids": `+list+`, "label_ids": `+list+`}`, asJSON)
	require.Equal(t, []string{"/ids"}, pointers(both.requireProblem(t, problem.InvalidRequest)))
}

func TestAnOperatorsKeyIsToldAboutAllCallers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	detail := func(path string, scope caller.Scope) string {
		return b.get(t, path, as(b.newKey(t, "support", scope))).requireProblem(t, problem.Forbidden).Detail
	}
	require.Contains(t, detail(intentsPath+"?state=in_doubt", caller.Operator), "Add callers=all to the query")
	require.Contains(t, detail(labelsPath, caller.Operator), "use GET /v1/intents?callers=all")
	require.NotContains(t, detail(intentsPath+"?state=in_doubt", caller.LabelsWrite), "callers=all")
}

func TestStatusFollowsTheVoid(t *testing.T) {
	t.Parallel()
	for voidState, want := range map[string]string{"none": "active", "requested": "voiding", "in_doubt": "voiding", "voided": "voided", "refused": "active"} {
		label := query.Label{VoidState: voidState}
		require.Contains(t, string(label.EncodeCurrent()), `"status":"`+want+`"`)
	}
	kept := query.Label{VoidState: "refused", Discarded: machine.EndOverPrice}
	require.Contains(t, string(kept.EncodeCurrent()), `"status":"discarded"`)
}
