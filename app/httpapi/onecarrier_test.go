package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

const thirdPartyPays = `"billing": {"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`

func TestAValueStaysWithItsCarrier(t *testing.T) {
	t.Parallel()
	b := setup(t)
	set := b.useAccounts(t, "carrier: USPS", "carrier: UPSDAP")
	for i, tt := range []struct{ field, first, alternative, unsuitable string }{
		{thirdPartyPays, "ups 03", "ups 02", ""},
		{thirdPartyPays, "ups 03", "easypost Ground", ""},
		{thirdPartyPays, "easypost Ground", "shipengine ups_ground", ""},
		{thirdPartyPays, "ups 03", "fedex FEDEX_GROUND", "/billing/account"},
		{thirdPartyPays, "ups 03", "shipengine fedex_ground", "/billing/account"},
		{thirdPartyPays, "ups 03", "shipengine ontrac_ground", "/billing/account"},
		{thirdPartyPays, "ups 03", "usps PRIORITY_MAIL", "/billing"},
		{`"packaging": "MD_FLAT_RATE_BOX"`, "usps PRIORITY_MAIL", "shipengine usps_priority_mail", "/packaging"},
		{`"packaging": "MD_FLAT_RATE_BOX"`, "usps PRIORITY_MAIL", "ups 03", "/packaging"},
		{`"billing": {"payer": "Sender"}`, "ups 03", "fedex FEDEX_GROUND", ""},
		{`"packaging": "FEDEX_PAK"`, "fedex FEDEX_2_DAY", "fedex PRIORITY_OVERNIGHT", ""},
		{`"packaging": "FEDEX_PAK"`, "fedex FEDEX_2_DAY", "easypost Ground", "/packaging"},
		{`"packaging": "04"`, "ups 02", "easypost 2ndDayAir", "/packaging"},
		{`"packaging": "package"`, "shipengine ups_ground", "shipengine fedex_ground", ""},
	} {
		choice := func(c string) string { return `"carrier": "` + strings.Replace(c, " ", `", "service": "`, 1) + `"` }
		o := domesticOrder(fmt.Sprint(i+1), tt.field+", "+choice(tt.first)+`, "failover": {"alternatives": [{`+choice(tt.alternative)+`}]}`)
		accepted, quote := b.post(t, o), b.do(t, http.MethodPost, "/v1/rates", o.body, asJSON)
		require.Equal(t, []int{http.StatusAccepted, http.StatusOK}, []int{accepted.status, quote.status}, "%v: %s", tt, accepted.body)
		require.Equal(t, tt.unsuitable, gjson.Get(quote.body, "errors.0.errors.0.pointer").Str, tt)

		b.post(t, o) // A retry adds nothing to the timeline.
		intent, sent := intentsPath+"/"+gjson.Get(accepted.body, "intent_id").Str, set.Exchanges()
		timeline := gjson.Get(b.get(t, intent).body, "timeline.#.[outcome,reason,carrier,service]")
		require.Equal(t, tt.unsuitable == "", gjson.Get(b.get(t, intent+"/order").body, "order.failover").Exists(), tt)
		if tt.unsuitable == "" {
			require.Empty(t, timeline.Array(), tt)
			continue
		}
		require.NotContains(t, b.get(t, intent).body, "last_reason", tt)
		account, service, _ := strings.Cut(tt.alternative, " ")
		require.JSONEq(t, fmt.Sprintf(`[["skipped", "unsuitable_%s", %q, %q]]`, strings.Split(tt.unsuitable, "/")[1], account, service), timeline.Raw)
		for _, e := range sent {
			require.NotContains(t, e.Path, "/"+account+"/", tt)
		}
	}
}

func TestASkippedAlternativeMustStillExist(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	for field, alternative := range map[string]string{
		"carrier": `{"carrier": "fedx", "service": "FEDEX_GROUND"}`, "service": `{"carrier": "fedex", "service": "no such service"}`,
	} {
		got := b.post(t, domesticOrder("1", thirdPartyPays+`, "carrier": "ups", "service": "03", "failover": {"alternatives": [`+alternative+`]}`))
		require.JSONEq(t, `["/failover/alternatives/0/`+field+`"]`, gjson.Get(got.body, "errors.#.pointer").Raw)
	}
}

func TestAQuoteOfSeveralAccountsKeepsAValueWithItsCarrier(t *testing.T) {
	t.Parallel()
	b := setup(t)
	set := b.useAccounts(t)
	quote := func(fields string) answer {
		return b.do(t, http.MethodPost, "/v1/rates", "{"+fields+", "+domesticShipment+"}", asJSON)
	}
	require.Equal(t, "/billing/account", gjson.Get(quote(thirdPartyPays).body, "errors.0.pointer").Str)
	require.Empty(t, set.Exchanges())
	for fields, asked := range map[string]string{
		thirdPartyPays + `, "carriers": ["ups", "usps", "easypost"]`: "ups",
		`"packaging": "MD_FLAT_RATE_BOX"`:                            "usps",
	} {
		require.Equal(t, asked, gjson.Get(quote(fields).body, "rates.0.carrier").Str)
		for _, e := range set.Exchanges() {
			require.True(t, strings.HasPrefix(e.Path, "/"+asked+"/"), e.Path)
		}
	}
}
