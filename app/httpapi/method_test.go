package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/test/testdb"
)

// useMethod configures the method "m" with choices such as "ups 03". The edits are those of useAccounts.
func (b *testBundle) useMethod(t *testing.T, choices string, edits ...string) {
	t.Helper()
	list := strings.NewReplacer(", ", `"}, {carrier: `, " ", `, service: "`).Replace(choices)
	b.useAccounts(t, append(edits, "carriers:", `methods: {m: {strategy: cheapest, max_transit_days: 3, choices: [{carrier: `+list+`"}]}}`+"\ncarriers:")...)
}

// byMethod returns an order of the method "m". The pairs replace text in its body.
func byMethod(id, fields string, pairs ...string) testOrder {
	o := domesticOrder(id, fields+`"method": "m"`)
	o.body = strings.NewReplacer(pairs...).Replace(o.body)
	return o
}

// storedChoices lists the choices of an accepted order as useMethod takes them.
func (b *testBundle) storedChoices(t *testing.T, o testOrder) string {
	t.Helper()
	stored := gjson.Get(b.get(t, intentsPath+"/"+b.accepted(t, o).String()+"/order").body, "order")
	var choices []string
	for _, c := range append([]gjson.Result{stored}, stored.Get("failover.alternatives").Array()...) {
		choices = append(choices, c.Get("carrier").Str+" "+c.Get("service").Str)
	}
	return strings.Join(choices, ", ")
}

const thirdParty = `"billing": {"payer": "third_party", "account": "654321", "postal_code": "97205", "country": "US"}, `

func TestAMethodKeepsTheChoicesThatMayTakeTheOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i, tt := range []struct {
		choices, fields, want string
		pairs                 []string
	}{
		{"ups ground, usps PRIORITY_MAIL", `"max_cost_cents": 900, `, "ups 03, usps PRIORITY_MAIL", nil},
		{"ups 03, usps PRIORITY_MAIL_INTERNATIONAL, usps PRIORITY_MAIL", "", "usps PRIORITY_MAIL", []string{"12 Elm Street", "PO Box 12"}},
		{"ups 03, ups 02", thirdParty, "ups 03, ups 02", nil},
		{"easypost Priority, ups 02, usps PRIORITY_MAIL", `"packaging": "2b", `, "ups 02", nil},
		{"ups 02, easypost Priority, easypost Express", `"packaging": "FlatRateEnvelope", `, "easypost Priority, easypost Express", nil},
	} {
		b.useMethod(t, tt.choices)
		require.Equal(t, tt.want, b.storedChoices(t, byMethod(fmt.Sprint(i+1), tt.fields, tt.pairs...)))
	}
	require.Equal(t, []string{`3 ["easypost","easyship","fedex","shipengine","sim"]`},
		testdb.Column[string](t, b.pool, `SELECT concat(choices -> 'max_transit_days', ' ', choices -> 'unlisted') FROM label_intents WHERE order_id = 1`))
}

func TestAMethodsErrorsNameFieldsThatTheCallerSent(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const both = "ups 03, usps PRIORITY_MAIL"
	for _, tt := range []struct {
		choices         string
		order           testOrder
		pointer, detail string
	}{
		{both, byMethod("1", "", `"m"`, `"M"`), "/method", `must be one of m. Did you mean "m"`},
		{both, byMethod("1", "", `"m"`, `""`), "/method", "must be one of m"},
		{both, byMethod("1", `"carrier": "ups", `), "/method", "cannot be combined"},
		{both, byMethod("1", `"service": "03", `), "/method", "cannot be combined"},
		{both, byMethod("1", `"failover": {"alternatives": []}, `), "/method", "cannot be combined"},
		{both, byMethod("1", "", `"Portland"`, `""`), "/ship_to/city", "is required"},
		{both, byMethod("1", "", "12 Elm Street", "PO Box 12", "4000", "40000"), "/method", "ups 03: /ship_to/street1 is a PO box.*usps PRIORITY_MAIL: /weight_g"},
		{"usps PRIORITY_MAIL_INTERNATIONAL", byMethod("1", ""), "/method", "cannot use this service"},
		{"ups 03, fedex FEDEX_GROUND", byMethod("1", thirdParty), "/billing/account", "belongs to one carrier"},
		{"easypost Priority, shipengine usps_priority_mail", byMethod("1", `"packaging": "FlatRateEnvelope", `), "/packaging", "may be meant for another"},
		{"ups 03, sim ground", byMethod("1", `"max_cost_cents": 900, `), "/max_cost_cents", "USD and CAD"},
	} {
		b.useMethod(t, tt.choices, "SIM-1, COMMON", "SIM-1, currency: CAD, secret_file: secret")
		got := b.post(t, tt.order).requireProblem(t, problem.InvalidRequest)
		require.Len(t, got.Errors, 1, "%v", got.Errors)
		require.Equal(t, tt.pointer, got.Errors[0].Pointer)
		require.Regexp(t, tt.detail, got.Errors[0].Detail)
	}
}

func TestARepeatReplaysWhateverBecameOfItsMethod(t *testing.T) {
	t.Parallel()
	b, o := setup(t), byMethod("1", "")
	b.useMethod(t, "ups 03, usps PRIORITY_MAIL")
	id := b.accepted(t, o)
	for _, change := range []func(){
		func() { b.useMethod(t, "fedex FEDEX_GROUND", "default_carrier: sim", "default_carrier: ups") },
		func() { b.useMethod(t, "usps PRIORITY_MAIL_INTERNATIONAL") },
		func() { b.useMethod(t, "ups 03", "account: A12345", "callers: [acme], account: A12345") },
		func() { b.useAccounts(t) },
	} {
		change()
		repeat := b.post(t, o)
		repeat.requireProblem(t, problem.RequestInProgress)
		require.Equal(t, id, repeat.intentID(t))
		b.post(t, byMethod("1", "", `"m"`, `"other"`)).requireProblem(t, problem.IdempotencyKeyReused)
	}
}

func TestAMethodRevealsNoOtherCallersAccount(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.beginRecovery(t)
	limited := []string{"account: A12345", "callers: [acme], account: A12345"}
	responses := func(o testOrder) []string {
		same := header("X-Request-Id", "r")
		return []string{b.post(t, o, same).body, b.do(t, http.MethodPost, "/v1/rates", o.body, asJSON, same).body, b.get(t, "/v1/carriers").body}
	}
	b.useAccounts(t, limited...)
	want := responses(byMethod("1", ""))
	b.useMethod(t, "ups 03", limited...)
	require.Equal(t, want, responses(byMethod("1", "")))

	heavy := byMethod("1", "", "4000", "40000")
	b.useMethod(t, "usps PRIORITY_MAIL", limited...)
	want = responses(heavy)
	b.useMethod(t, "ups 03, usps PRIORITY_MAIL", limited...)
	require.Equal(t, want, responses(heavy))
	require.JSONEq(t, `[{"name": "m", "strategy": "cheapest", "max_transit_days": 3, "choices": [{"carrier": "usps", "service": "PRIORITY_MAIL"}]}]`,
		gjson.Get(want[2], "methods").Raw)
	require.Equal(t, "usps PRIORITY_MAIL", b.storedChoices(t, byMethod("1", "")))
	require.NotContains(t, testdb.Column[string](t, b.pool, `SELECT choices::text FROM label_intents`)[0], `"ups"`)
}

func TestAMethodWaitsForAConnectorOnlyIfNoOtherChoiceIsLeft(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useMethod(t, "courier ground, ups 03", "  - {name: sim,", `  - {name: courier, kind: http, base_url: "URL/nothing", account: C, COMMON}`+"\n  - {name: sim,")
	require.Equal(t, "ups 03", b.storedChoices(t, byMethod("1", "")))
	b.post(t, byMethod("2", "", "12 Elm Street", "PO Box 12")).requireProblem(t, problem.Unavailable)
}

func TestARecoveryExplainsThatALostOrdersMethodIsGone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	detail := func(o testOrder) string { return b.post(t, o).requireProblem(t, problem.InvalidRequest).Detail }
	const warning = "put the method back"
	require.NotContains(t, detail(byMethod("1", "")), warning)
	b.beginRecovery(t)
	require.Contains(t, detail(byMethod("1", "")), warning)
	require.NotContains(t, detail(byMethod("1", `"label_version": 0, `)), warning)

	b.useMethod(t, "ups 03, usps PRIORITY_MAIL")
	require.Equal(t, "ups 03, usps PRIORITY_MAIL", b.storedChoices(t, byMethod("1", `"buy_by": "2020-01-01T00:00:00Z", `)))
}

func TestAQuoteAsksTheMethodsChoices(t *testing.T) {
	t.Parallel()
	b := setup(t)
	quote := func(fields string) answer {
		return b.do(t, http.MethodPost, "/v1/rates", `{"method": "m", `+fields+domesticShipment+`}`, asJSON)
	}
	b.useMethod(t, "easypost Priority, ups 02, usps PRIORITY_MAIL_INTERNATIONAL")
	got := quote("").body
	require.JSONEq(t, `[["Priority", "02"], ["/method"]]`, gjson.Get(got, "[rates.#.service,errors.#.errors.0.pointer]").Raw, got)
	got = quote(`"packaging": "2b", `).body
	require.JSONEq(t, `["02"]`, gjson.Get(got, "rates.#.service").Raw, got)
	for _, fields := range []string{thirdParty, `"carriers": ["ups"], `, `"service": "02", `} {
		quote(fields).requireProblem(t, problem.InvalidRequest)
	}
}
