package httpapi

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/outbox/recovery"
	"waybill/test/accounts"
)

// useAccounts replaces the configuration, as a restart does. The edits are those of [accounts.Start].
func (b *testBundle) useAccounts(t *testing.T, edits ...string) *accounts.Set {
	t.Helper()
	set := accounts.Start(t, edits...)
	b.api.carriers = set.Catalog
	b.api.shareChanges()
	return set
}

func (b *testBundle) beginRecovery(t *testing.T) {
	t.Helper()
	require.NoError(t, recovery.Store{DB: b.pool}.Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "a test"}))
}

const domesticShipment = `"weight_g": 4000, "dimensions_mm": {"length": 200, "width": 150, "height": 100}, "ship_to": {"name": "Ada Jones",
	"street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US", "phone": "5035550142"}`

// domesticOrder has the given id, which is also its key, and further fields.
func domesticOrder(id, fields string) testOrder {
	return testOrder{key: id, body: `{"order_id": ` + id + `, "parcel_no": 1, ` + fields + `, ` + domesticShipment + `}`}
}

// A caller must get the same bytes whether another caller's account is configured or not.
func TestAnotherCallersAccountDoesNotExist(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.beginRecovery(t) // It relaxes other rules, but must not relax this one.
	responses := func() (all []string) {
		send := func(method, path, body string) {
			all = append(all, b.do(t, method, path, body, as(b.other), asJSON, header(keyHeader, "k"), header("X-Request-Id", "r")).body)
		}
		for _, name := range []string{"acme-sim", "acme-sin"} {
			for _, fields := range []string{
				`"carrier": "` + name + `", "service": "ground"`,
				`"carrier": "` + name + `", "service": "none"`,
				`"service": "ground", "max_cost_cents": 900, "failover": {"alternatives": [{"carrier": "` + name + `", "service": "ground"}]}`,
			} {
				body := domesticOrder("1", fields).body
				send(http.MethodPost, labelsPath, body)
				send(http.MethodPost, batchPath, `{"orders": [{"idempotency_key": "k", "order": `+body+`}]}`)
				send(http.MethodPost, "/v1/rates", body)
			}
			send(http.MethodPost, "/v1/rates", `{"carriers": ["`+name+`"], `+domesticShipment+`}`)
			send(http.MethodPost, manifestsPath, `{"carrier": "`+name+`", "ship_date": "2027-03-01"}`)
			for _, path := range []string{labelsPath, intentsPath, manifestsPath, groupsPath, "/v1/unused-labels"} {
				send(http.MethodGet, path+"?carrier="+name, "")
			}
		}
		send(http.MethodPost, "/v1/rates", `{"service": "no such service", `+domesticShipment+`}`)
		send(http.MethodGet, "/v1/carriers", "")
		return all
	}
	b.useAccounts(t)
	want := responses()
	b.useAccounts(t, "carriers:\n", "carriers:\n"+`  - {name: acme-sim, kind: sim, base_url: "URL", account: A-2, currency: EUR, callers: [fulfilment]}`+"\n")
	b.accepted(t, domesticOrder("2", `"carrier": "acme-sim", "service": "ground"`))
	require.Contains(t, b.get(t, "/v1/carriers").body, "acme-sim")
	require.Equal(t, want, responses())
}

func TestACallerThatLosesAccessKeepsItsOrders(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t, "SIM-1", "A-1")
	const ground = `"service": "ground"`
	bought, pending, next := domesticOrder("1", ground), domesticOrder("2", `"carrier": "ups", `+ground), domesticOrder("3", ground)
	intentID := b.accepted(t, bought)
	saved, labelID := b.purchase(t, intentID, "label")
	b.accepted(t, pending)

	b.useAccounts(t, "SIM-1", "A-1, callers: [acme]", "A12345", "A12345, callers: [acme]")
	refused := b.post(t, next)
	require.Contains(t, refused.body, "is required, and must be one of easypost, easyship, fedex, shipengine, usps")
	require.NotContains(t, b.get(t, "/v1/carriers").body, `"default":true`)
	require.Equal(t, saved, b.post(t, bought).body)
	b.post(t, pending).requireProblem(t, problem.RequestInProgress)
	b.purge(t, bought.key)
	require.Contains(t, b.post(t, bought).body, labelID.String())
	require.Contains(t, b.get(t, labelsPath+"?carrier=sim").body, labelID.String())
	require.Equal(t, http.StatusOK, b.get(t, intentsPath+"/"+intentID.String()+"/order").status)

	groups := decodeBody[map[string][]groupBody](t, b.get(t, groupsPath+"?carrier=sim"), http.StatusOK)["groups"]
	require.Len(t, groups, 1)
	day := map[string]string{"ship_date": groups[0].ShipDate}
	require.Equal(t, 1, decodeBody[manifestBody](t, b.postJSON(t, manifestsPath, "close", day), http.StatusAccepted).LabelCount)
	b.postJSON(t, manifestsPath, "close", day, as(b.other)).requireProblem(t, problem.InvalidRequest)
	require.Equal(t, http.StatusAccepted, b.do(t, http.MethodDelete, labelsPath+"/"+labelID.String(), "").status)

	b.beginRecovery(t)
	b.post(t, next, as(b.other)).requireProblem(t, problem.InvalidRequest)
	repeat, err := b.api.outbox.AnyIntent(t.Context(), b.accepted(t, next))
	require.NoError(t, err)
	require.True(t, repeat.BuyBy.Before(time.Now()), "it may only be looked up")
}

func TestACallerWithoutAccounts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t, "COMMON", "COMMON, callers: [acme]")
	require.JSONEq(t, `{"carriers": [], "methods": []}`, b.get(t, "/v1/carriers").body)
	require.Contains(t, b.post(t, domesticOrder("1", `"service": "ground"`)).body, "none is configured for this caller")
}
