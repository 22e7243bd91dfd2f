package console

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

// beginRecovery returns the value that identifies the new recovery in a form.
func (v *visitor) beginRecovery() string {
	v.exec(`UPDATE recoveries SET ended_at = 'infinity', ended_by = 'ada', ended_why = 'again'`)
	v.exec(`INSERT INTO recoveries (lost_since, began_by, began_why, prepared) VALUES ($1, $2, 'restored', true)`, time.Now(), markup)
	status, err := v.Recovery.Status(v.t.Context())
	require.NoError(v.t, err)
	return recoveryView{status}.Seen()
}

func TestRecoveryPageLeadsThroughTheSteps(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.sees("/recovery", "No recovery has been begun")
	doubt := v.doubtful("1", "")
	earlier := v.beginRecovery()
	seen := v.beginRecovery()
	require.Contains(t, v.get("/").body, `href="/console/recovery"`)
	v.sees("/recovery", "Start the workers Done", "repeat their orders Now", "Settle the 1 order", "have not finished: shop.")

	declare := func(seen, name string) response {
		return v.post("/recovery/repeated", "seen", seen, "caller", name, "why", "They have resent everything")
	}
	declare(earlier, everyCaller).requireStatus(t, http.StatusConflict)
	declare(seen, "").requireStatus(t, http.StatusBadRequest)
	declare(seen, "nobody").requireStatus(t, http.StatusNotFound)
	declare(seen, everyCaller).requireStatus(t, http.StatusSeeOther)
	v.sees("/recovery", "repeat their orders Done", "Resolve what remains Now")
	v.sees("/audit", "Declared repeating finished")

	v.post("/doubt/settle", "item", doubt+":1", "verdict", "not_bought_give_up", "why", "Checked")
	v.sees("/recovery", "end the recovery Now", "waybill recovery end")
}

func TestOverviewShowsADownAccountAndItsRisk(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.exec(`
		INSERT INTO carrier_accounts (carrier) VALUES ('sim');
		INSERT INTO dispatch_accounts (carrier, down, memory) VALUES ('sim', true,
			'{"doubt": 5, "health": {"state": "down", "cause": "too many orders are in doubt", "next_trial": "2026-03-02T08:05:00Z"}}');
		INSERT INTO risked_calls (intent_id, call_no, carrier, account, reference, service, key_generation, cents, tracking_no)
		VALUES (gen_random_uuid(), 1, 'sim', 'SIM-1', 'WB1', 'ground', 1, 910, 'KEPT1')`)
	v.sees("/", "sim is not buying labels. Carrier down", "Risked purchases", "9.10", "in the carrier's portal: KEPT1")
	v.sees("/", "Too many orders are in doubt", "Next trial Mar 2, 2026, 08:05:00 UTC")
	v.post("/accounts/sim", "action", "resume", "why", "The outage is over").requireStatus(t, http.StatusSeeOther)
	require.NotContains(t, v.sees("/", "Resumed sim", "Carrier recovering").text(), "Carrier down")
}

func TestOverviewReportsAnAccountAsDownUntilItsTrialSells(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.exec(`
		INSERT INTO carrier_accounts (carrier) VALUES ('sim');
		INSERT INTO dispatch_accounts (carrier, down, memory) VALUES ('sim', true, '{"health": {"state": "recovering"}}')`)
	v.sees("/", "sim is not buying labels. Carrier down")

	v.exec(`UPDATE dispatch_accounts SET down = false`)
	require.NotContains(t, v.sees("/", "Carrier recovering").text(), "sim is ")
}

func TestOverviewReportsARefusedService(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.exec(`
		INSERT INTO carrier_accounts (carrier) VALUES ('sim');
		INSERT INTO dispatch_accounts (carrier, memory)
		VALUES ('sim', '{"health": {"state": "service_refused", "cause": "the carrier refuses the account for MEDIA_MAIL"}}')`)
	page := v.sees("/", "sim cannot buy some labels until an operator repairs it. The carrier refuses the account for MEDIA_MAIL", "Service refused")
	require.NotContains(t, page.text(), "Nothing needs attention")
}

func TestRecoveryPageExplainsStoppedPurchases(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.FinanceRead)
	v.exec(`INSERT INTO database_lineage (lost_reason) VALUES ('it was loaded from a dump')`)
	v.sees("/recovery", "Purchases are stopped", "waybill recovery begin", "waybill recovery dismiss")
}
