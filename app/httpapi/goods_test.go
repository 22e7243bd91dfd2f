package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/test/testdb"
)

const (
	returnsCentre = `{"name": "Returns Centre", "street1": "9 Quay Lane", "city": "Newark", "state": "NJ", "postal_code": "07102", "country": "US"}`
	orExpress     = `"failover": {"alternatives": [{"carrier": "sim", "service": "express"}]}`
)

func TestDeclarationsAndAReturnAddressArePartOfTheOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	for i, tt := range []struct{ field, sent, stored string }{
		{"dangerous_goods", `"Limited_Quantity"`, `"limited_quantity"`},
		{"alcohol", `"licensee"`, `"licensee"`},
		{"dry_ice", `{"value": 5, "unit": "lb"}`, `{"value": 80, "unit": "oz"}`},
		{"dry_ice", `{"value": 1.5, "unit": "kg"}`, `{"value": 1500, "unit": "g"}`},
		{"return_address", strings.NewReplacer("NJ", "New Jersey", "Quay ", `Quay\t`).Replace(returnsCentre), returnsCentre},
	} {
		o := domesticOrder(fmt.Sprint(i+1), fmt.Sprintf(`"service": "ground", %q: %s`, tt.field, tt.sent))
		stored := b.get(t, intentsPath+"/"+b.accepted(t, o).String()+"/order").body
		require.JSONEq(t, tt.stored, gjson.Get(stored, "order."+tt.field).Raw)
		require.Contains(t, b.do(t, http.MethodPost, "/v1/rates", gjson.Get(stored, "order").Raw, asJSON).body, "cost_cents")
		require.Contains(t, b.get(t, "/v1/carriers").body, tt.field)
		b.post(t, o).requireProblem(t, problem.RequestInProgress)
		b.post(t, domesticOrder(o.key, `"service": "ground"`)).requireProblem(t, problem.IdempotencyKeyReused)
	}
}

func TestBadDeclarationsAreRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	for fields, pointer := range map[string]string{
		`"dangerous_goods": "explosives"`:       "/dangerous_goods",
		`"alcohol": true`:                       "/alcohol",
		`"dry_ice": true`:                       "/dry_ice",
		`"dry_ice": {"value": 0, "unit": "lb"}`: "/dry_ice/value",
		`"dry_ice": {"value": 5}`:               "/dry_ice/unit",
		`"dry_ice": {"value": 5, "unit": "kg"}`: "/dry_ice",
		`"dry_ice_ng": 5`:                       "/dry_ice_ng",
		`"revision": 1`:                         "/revision",
		`"return_address": {}`:                  "/return_address/street1",
	} {
		got := b.post(t, domesticOrder("1", `"service": "ground", `+fields))
		got.requireProblem(t, problem.InvalidRequest)
		require.Contains(t, got.body, `"pointer":"`+pointer+`"`, fields)
	}
}

func TestAReturnAddressIsErased(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	b.purchase(t, b.accepted(t, domesticOrder("7", `"service": "ground", "return_address": `+returnsCentre+", "+orExpress)), "label")
	row := func() string { return testdb.Column[string](t, b.pool, `SELECT i::text FROM label_intents AS i`)[0] }
	require.Equal(t, 3, strings.Count(row(), "Quay"), "in the order and both choices")
	require.Equal(t, http.StatusOK, b.do(t, http.MethodPut, erasuresPath, `{"order_id": 7, "actor": "ada", "why": "asked"}`, asJSON).status)
	require.NotContains(t, row(), "Quay")
}

// An earlier release may have bought these orders before the restore.
func TestARecoveryLooksUpGoodsThatAreRefusedToday(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t)
	const usps = `"carrier": "usps", "service": "USPS_GROUND_ADVANTAGE", "dangerous_goods": "lithium_ground_only", `
	orders := []testOrder{
		domesticOrder("1", `"carrier": "ups", "service": "03", "dangerous_goods": "lithium_ground_only"`),
		domesticOrder("2", `"carrier": "fedex", "service": "FEDEX_GROUND", "alcohol": "licensee", "signature": "none"`),
		domesticOrder("3", usps+`"packaging": "CUBIC_SOFT_PACK"`),
	}
	for _, o := range orders {
		b.post(t, o).requireProblem(t, problem.InvalidRequest)
	}
	b.beginRecovery(t)
	for _, o := range orders {
		intent, err := b.api.outbox.AnyIntent(t.Context(), b.accepted(t, o))
		require.NoError(t, err)
		require.True(t, intent.BuyBy.Before(time.Now()), "it may only be looked up")
	}
	b.post(t, domesticOrder("5", `"carrier": "ups", "service": "01", "dangerous_goods": "lithium_ground_only"`)).requireProblem(t, problem.InvalidRequest)
}
