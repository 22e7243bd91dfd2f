package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// failingOver returns an order with one alternative. The pairs replace text in its body.
func failingOver(id, first, alternative, fields string, pairs ...string) testOrder {
	choice := func(c string) string { return `"carrier": "` + strings.Replace(c, " ", `", "service": "`, 1) + `"` }
	o := domesticOrder(id, fields+choice(first)+`, "failover": {"alternatives": [{`+choice(alternative)+`}]}`)
	o.body = strings.NewReplacer(pairs...).Replace(o.body)
	return o
}

func TestAChoiceThatCannotTakeTheShipmentIsSkipped(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const fit = "usps USPS_GROUND_ADVANTAGE"
	for i, tt := range []struct {
		unfit, fields string
		pairs         []string
		detail        string
	}{
		{"ups 03", "", []string{"12 Elm Street", "PO Box 12"}, "/ship_to/street1 is a PO box"},
		{"ups 03", "", []string{"Ada Jones", "Maria de los Angeles Fernandez Rodriguez"}, "/ship_to/name must be at most 35"},
		{"ups 02", `"dangerous_goods": "limited_quantity", `, nil, "/dangerous_goods must not travel by air"},
		{"usps PRIORITY_MAIL_INTERNATIONAL", "", nil, "/service must be one of"},
		{"fedex FEDEX_GROUND", `"saturday_delivery": true, `, nil, "/saturday_delivery is not offered"},
	} {
		for j, choices := range [][2]string{{fit, tt.unfit}, {tt.unfit, fit}} {
			accepted := b.post(t, failingOver(fmt.Sprint(10*(i+1)+j), choices[0], choices[1], tt.fields, tt.pairs...))
			require.Equal(t, http.StatusAccepted, accepted.status, accepted.body)
			intent := intentsPath + "/" + gjson.Get(accepted.body, "intent_id").Str
			entry := gjson.Get(b.get(t, intent).body, "timeline.0")
			require.Equal(t, "skipped unsuitable_shipment "+tt.unfit,
				fmt.Sprint(entry.Get("outcome"), " ", entry.Get("reason"), " ", entry.Get("carrier"), " ", entry.Get("service")))
			require.Contains(t, entry.Get("detail").Str, tt.detail)
			stored := gjson.Get(b.get(t, intent+"/order").body, "order")
			require.Equal(t, fit, stored.Get("carrier").Str+" "+stored.Get("service").Str)
			require.False(t, stored.Get("failover").Exists())
		}
	}
}

func TestAnOrderIsRefusedIfItIsWrongOrNoChoiceIsLeft(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const usps, payer = "usps USPS_GROUND_ADVANTAGE", `"billing": {"payer": "third_party", "account": "654321", "postal_code": "97205", "country": "US"}, `
	toBox := []string{"12 Elm Street", "PO Box 12"}
	for _, tt := range []struct {
		order    testOrder
		pointers string
	}{
		{failingOver("1", "ups 03", "fedex FEDEX_GROUND", "", toBox...), "/ship_to/street1"},
		{failingOver("1", "ups 03", usps, `"label_size": "letter", `, toBox...), "/ship_to/street1 /label_size"},
		{failingOver("1", "ups 03", usps, "", "12 Elm Street", "PO Box 12", `"weight_g": 4000`, `"weight_g": 40000`), "/ship_to/street1 /failover/alternatives/0"},
		{failingOver("1", "usp 03", usps, ""), "/carrier"},
		{failingOver("1", "ups 3", usps, ""), "/service"},
		{failingOver("1", "ups ", usps, ""), "/service"},
		{failingOver("1", "ups 03", "usps GROUND", "", toBox...), "/ship_to/street1 /failover/alternatives/0/service"},
		{failingOver("1", "ups 03", usps, `"label_version": 0, `, toBox...), "/label_version"},
		// The payer's number and the packaging code belong to the choice that is listed first, although it is skipped.
		{failingOver("1", "ups 03", "fedex FEDEX_GROUND", payer, "Ada Jones", "Maria de los Angeles Fernandez Rodriguez"), "/ship_to/name /failover/alternatives/0"},
		{failingOver("1", "ups 02", "easypost Priority", `"packaging": "2b", `, toBox...), "/ship_to/street1 /failover/alternatives/0"},
	} {
		got := b.post(t, tt.order)
		require.Equal(t, http.StatusBadRequest, got.status, tt.order.body)
		var pointers []string
		for _, pointer := range gjson.Get(got.body, "errors.#.pointer").Array() {
			pointers = append(pointers, pointer.Str)
		}
		require.ElementsMatch(t, strings.Fields(tt.pointers), pointers, tt.order.body)
	}
}

func TestTheDefaultDeadlineIsThatOfTheFirstUsableChoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t, "account: A12345", "buy_within: 1h, account: A12345", "account: 1000405525", "buy_within: 5h, account: 1000405525")
	got := b.post(t, failingOver("1", "ups 03", "usps PRIORITY_MAIL", "", "12 Elm Street", "PO Box 12"))
	intent, err := b.api.outbox.AnyIntent(t.Context(), got.intentID(t))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(5*time.Hour), *intent.BuyBy, time.Hour)
}

func TestNormalizedListsWhatAnAlternativeLoses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const company = "Hill Country Regional Medical Center"
	accepted := b.post(t, failingOver("1", "usps PRIORITY_MAIL", "ups 03", "", `"name"`, `"company": "`+company+`", "name"`))
	intent := intentsPath + "/" + gjson.Get(accepted.body, "intent_id").Str
	require.Contains(t, gjson.Get(b.get(t, intent).body, "normalized").Raw, "/ship_to/company")
	require.Equal(t, company, gjson.Get(b.get(t, intent+"/order").body, "order.ship_to.company").Str, "USPS has room for it")
}

// Release 0.5.0 sent loose batteries to UPS, so the label of a lost order may be there. No release sent a PO box to UPS.
func TestARecoveryLooksAtAnAlternativeThatWasOnceValid(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const first, cells = "usps USPS_GROUND_ADVANTAGE", `"dangerous_goods": "lithium_ground_only", `
	requireLookupOnly := func(want bool, o testOrder) {
		got := b.post(t, o)
		require.Equal(t, http.StatusAccepted, got.status, got.body)
		intent, err := b.api.outbox.AnyIntent(t.Context(), got.intentID(t))
		require.NoError(t, err)
		require.Equal(t, want, intent.BuyBy != nil && intent.BuyBy.Before(time.Now()))
		require.Equal(t, want, gjson.Get(b.get(t, intentsPath+"/"+intent.ID.String()+"/order").body, "order.failover").Exists())
	}
	requireLookupOnly(false, failingOver("1", first, "ups 03", cells))
	b.beginRecovery(t)
	requireLookupOnly(true, failingOver("2", first, "ups 03", cells))
	requireLookupOnly(false, failingOver("3", first, "ups 03", "", "12 Elm Street", "PO Box 12"))
	requireLookupOnly(true, failingOver("4", "ups 03", first, cells))
	requireLookupOnly(false, failingOver("5", "ups 03", first, "", "12 Elm Street", "PO Box 12"))
}

func TestTestAccountsAndRealOnesAreNoAlternatives(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t, `"URL/ups"`, `"URL/sandbox/ups", sandbox: true`, `"URL/shipengine/v1"`, `"URL/sandbox/shipengine/v1", sandbox: true`)
	for i, tt := range []struct{ first, alternative, skipped string }{
		{"usps PRIORITY_MAIL", "ups 03", "unsuitable_account"},
		{"ups 03", "usps PRIORITY_MAIL", "unsuitable_account"},
		{"ups 03", "shipengine usps_priority_mail", ""},
		{"usps PRIORITY_MAIL", "fedex FEDEX_GROUND", ""},
	} {
		o := failingOver(fmt.Sprint(i+1), tt.first, tt.alternative, "")
		intent := intentsPath + "/" + b.accepted(t, o).String()
		require.Equal(t, tt.skipped, gjson.Get(b.get(t, intent).body, "timeline.0.reason").Str, tt)
		require.Equal(t, tt.skipped == "", gjson.Get(b.get(t, intent+"/order").body, "order.failover").Exists(), tt)
		quote := b.do(t, http.MethodPost, "/v1/rates", o.body, asJSON).body
		require.Equal(t, tt.skipped != "", gjson.Get(quote, `errors.#(errors.0.pointer=="/failover")`).Exists(), quote)
	}

	all := b.do(t, http.MethodPost, "/v1/rates", "{"+domesticShipment+"}", asJSON).body
	require.Contains(t, all, `"carrier":"usps"`)
	require.NotRegexp(t, `"carrier":"(ups|shipengine)"|"test"`, all)
	named := b.do(t, http.MethodPost, "/v1/rates", `{"carriers": ["ups"], `+domesticShipment+"}", asJSON).body
	require.True(t, gjson.Get(named, "rates.0.test").Bool(), named)
}
