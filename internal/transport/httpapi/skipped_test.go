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

func TestAnAlternativeThatCannotTakeTheShipmentIsSkipped(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const first = "usps USPS_GROUND_ADVANTAGE"
	for i, tt := range []struct {
		alternative, fields string
		pairs               []string
		detail              string
	}{
		{"ups 03", "", []string{"12 Elm Street", "PO Box 12"}, "/ship_to/street1 is a PO box"},
		{"ups 03", "", []string{"Ada Jones", "Maria de los Angeles Fernandez Rodriguez"}, "/ship_to/name must be at most 35"},
		{"ups 02", `"dangerous_goods": "limited_quantity", `, nil, "/dangerous_goods must not travel by air"},
		{"usps PRIORITY_MAIL_INTERNATIONAL", "", nil, "/service must be one of"},
		{"fedex FEDEX_GROUND", `"saturday_delivery": true, `, nil, "/saturday_delivery is not offered"},
	} {
		accepted := b.post(t, failingOver(fmt.Sprint(i+1), first, tt.alternative, tt.fields, tt.pairs...))
		require.Equal(t, http.StatusAccepted, accepted.status, accepted.body)
		intent := intentsPath + "/" + gjson.Get(accepted.body, "intent_id").Str
		entry := gjson.Get(b.get(t, intent).body, "timeline.0")
		require.Equal(t, "skipped unsuitable_shipment "+tt.alternative,
			fmt.Sprint(entry.Get("outcome"), " ", entry.Get("reason"), " ", entry.Get("carrier"), " ", entry.Get("service")))
		require.Contains(t, entry.Get("detail").Str, tt.detail)
		require.False(t, gjson.Get(b.get(t, intent+"/order").body, "order.failover").Exists())

		// The order's own choice is never skipped.
		require.Equal(t, http.StatusBadRequest, b.post(t, failingOver("99", tt.alternative, first, tt.fields, tt.pairs...)).status)
	}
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
}
