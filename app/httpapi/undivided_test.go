package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/testdb"
)

// An account that has only a key recognises a lost call by its bytes, and 0.7.0 shortened what is now divided.
func TestALostOrderKeepsTheCompanyThatItsReleaseSent(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.useAccounts(t, "class: keyed, lookup_processing: 1s}", "class: keyed}")
	storedName := func(id, choice, company string) string {
		o := domesticOrder(id, choice)
		o.body = strings.Replace(o.body, `"name": "Ada Jones"`, `"company": "`+company+`"`, 1)
		got := b.post(t, o)
		require.Equal(t, http.StatusAccepted, got.status, got.body)
		return gjson.Get(b.get(t, intentsPath+"/"+got.intentID(t).String()+"/order").body, "order.ship_to.name").Str
	}
	migrated := func(ago string) {
		testdb.Exec(t, b.pool, `UPDATE schema_migrations SET applied_at = now() - $1::interval`, ago)
	}
	const keyed, company, cut, rest = `"service": "ground"`, "Hill Country Regional Medical Center Pharmacy", "Hill Country Regional Medical", "Center Pharmacy"

	migrated("1 minute")
	require.Equal(t, rest, storedName("1", keyed, company), "nothing is lost")
	b.beginRecovery(t)
	require.Equal(t, cut, storedName("2", keyed, company))
	require.Equal(t, rest+" 12", storedName("3", keyed, company+" 12"), "0.7.0 refused this order")
	require.Equal(t, rest, storedName("4", `"carrier": "ups", "service": "03"`, company), "no call is repeated at this account")
	lapsed := b.post(t, failingOver("6", "sim ground", "ups 03", `"dangerous_goods": "lithium_ground_only", `, `"name": "Ada Jones"`, `"company": "`+company+`"`))
	require.True(t, gjson.Get(b.get(t, intentsPath+"/"+lapsed.intentID(t).String()).body, "buy_by").Exists(), "the order must only be looked up")
	migrated("1 day")
	require.Equal(t, rest, storedName("5", keyed, company), "the loss began after the upgrade")
}
