package console

import (
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestSettlementActsOnce(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "")
	retry := func(nonce string) response {
		return v.post("/doubt/settle", "nonce", nonce, "item", id+":1", "verdict", "not_bought_try_again", "why", "Checked", "actor", "other")
	}
	var clicks sync.WaitGroup
	for _, tab := range []string{"a", "a", "a", "b", "c"} {
		clicks.Go(func() { retry(tab) })
	}
	clicks.Wait()
	v.loseResponse(id, "") // The retry is in doubt too, and the old page knows nothing about it.
	retry("d").requireStatus(t, http.StatusConflict)
	require.Equal(t, "staff/key:"+v.keyID, v.value(`SELECT string_agg(actor, ',') FROM carrier_calls`))
	require.Equal(t, "in_doubt", v.value(`SELECT state FROM label_intents`))
}

func TestBulkSettlementFollowsEvidence(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	unseen, seen, billed, several := v.doubtful("1", ""), v.doubtful("2", "SEEN"), v.doubtful("3", ""), v.doubtful("4", "A")
	v.finding(billed)
	v.exec(`UPDATE findings SET tracking_no = 'BILLED001'`)
	v.loseResponse(several, "B")
	require.Contains(t, v.get("/doubt/"+seen).body, `value="12.40"`)
	form := v.get("/doubt/" + billed).body
	require.Contains(t, form, `name="tracking.`+billed+`" value="BILLED001"`)
	require.Contains(t, form, `name="label.`+billed+`" value=""`, "an invoice does not show the label id")
	for _, verdict := range []string{"not_bought_try_again", "bought"} {
		v.post("/doubt/settle", "verdict", verdict, "why", "Outage", "item", unseen+":1", "item", seen+":1", "item", billed+":1", "item", several+":2")
		require.Contains(t, v.get("/doubt").body, "Skipped order 4")
	}
	preview := v.post("/doubt/review", "verdict", "bought", "why", "Outage", "item", billed+":1", "item", several+":2")
	require.Contains(t, preview.text(), "The evidence has no label id")
	require.Len(t, preview.checkboxes(), 1, "the guessed id needs a confirmation")
	v.post("/doubt/settle", "verdict", "bought", "why", "Outage", "item", preview.checkboxes()[0], "item", several+":2")
	require.Equal(t, "pending,purchased,purchased,in_doubt", v.value(`SELECT string_agg(state, ',' ORDER BY order_id) FROM label_intents`))
	require.Equal(t, "SEEN 1240,BILLED001 700", v.value(`SELECT string_agg(tracking_no || ' ' || cost_cents, ',' ORDER BY order_id) FROM labels`))
}

func TestSearchPrefillsTheSettlement(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "")
	v.exec(`UPDATE label_intents SET settled_by = 'lookup'`)
	require.NotContains(t, v.get("/doubt/"+id).body, `name="verdict"`, "a lookup settles the intent by itself")
	v.exec(`INSERT INTO intent_searches (intent_id, carrier, calls, began_at, next_at) VALUES ($1, 'sim', 1, now(), now())`, id)
	page := v.get("/doubt/" + id).body
	require.Contains(t, page, "Waybill searches again at")
	require.Contains(t, page, `name="verdict"`)

	v.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, tracking_no, carrier_label_id)
		VALUES ($1, 'find', 'found', 'search_found_label', '794600000001', '794600000001')`, id)
	page = v.get("/doubt/" + id).body
	require.Contains(t, page, `value="794600000001"`)
	require.Contains(t, page, `value="unknown"`)
	v.post("/doubt/settle", "item", id+":1", "verdict", "bought", "why", "Search").requireStatus(t, http.StatusSeeOther)
	require.Equal(t, "(794600000001,t)", v.value(`SELECT (tracking_no, cost_unknown) FROM labels`))
}

func TestLostLabelIsEvidenceUntilItIsCancelled(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	live, cancelled := v.doubtful("1", ""), v.doubtful("2", "")
	v.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, tracking_no)
		VALUES ($1, 'find', 'found', 'cancelling_lost_label', 'A'), ($1, 'settle', 'review', 'lost_label_not_cancelled', NULL),
			($2, 'find', 'found', 'cancelling_lost_label', 'B'), ($2, 'settle', 'replace', 'lost_label_cancelled', NULL)`, live, cancelled)
	v.post("/doubt/settle", "verdict", "not_bought_try_again", "why", "Outage", "item", live+":1", "item", cancelled+":1")
	require.Equal(t, "in_doubt,pending", v.value(`SELECT string_agg(state, ',' ORDER BY order_id) FROM label_intents`))
}

func TestSettlementNamesTheCarrier(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "SEEN")
	settle := func(carrier string) response {
		return v.post("/doubt/settle", "item", id+":1", "verdict", "bought", "why", "Portal",
			"carrier."+id, carrier, "account."+id, "B-1", "tracking."+id, "7946 0000")
	}
	require.Contains(t, settle("sim").requireStatus(t, http.StatusBadRequest).body, `value="B-1"`, "the input is kept")
	settle("backup").requireStatus(t, http.StatusSeeOther)
	require.Equal(t, "(backup,B-1,79460000)", v.value(`SELECT (carrier, account, tracking_no) FROM labels`))
	require.Regexp(t, `backup, ground <span[^>]*>Current`, v.get("/orders/"+id).body)
}

func TestSettlementInAnotherCurrency(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	require.NoError(t, v.Orders.Outbox.Accounts.Register(t.Context(), "sim", 0))
	v.bought("1", "DOLLARS")
	id := v.doubtful("2", "EUROS")
	post := func(path, currency, confirmation string) response {
		return v.post(path, "item", id+":1", "verdict", "bought", "why", "Portal",
			"cost."+id, "8.25", "currency."+id, currency, "confirm", confirmation)
	}
	require.NotContains(t, post("/doubt/review", "usd", "").requireStatus(t, http.StatusOK).body, `name="confirm"`)
	review := post("/doubt/review", "eur", "").requireStatus(t, http.StatusOK)
	require.Contains(t, review.body, "is in EUR, but the account sim uses USD")
	require.Regexp(t, `name="confirm" value="\w+" required>`, review.body)
	require.Equal(t, "8.25", post("/doubt/"+id, "eur", "").requireStatus(t, http.StatusOK).input(t, "cost."+id), "Go back keeps the input")
	for _, confirmation := range []string{"", post("/doubt/review", "GBP", "").input(t, "confirm")} {
		require.Contains(t, post("/doubt/settle", "EUR", confirmation).requireStatus(t, http.StatusBadRequest).body, "the account sim uses USD")
	}
	post("/doubt/settle", "EUR", review.input(t, "confirm")).requireStatus(t, http.StatusSeeOther)

	v.exec(`UPDATE purchase_stats SET hour = hour + interval '1 day'`) // Midnight may pass during the test.
	overview := v.get("/").body
	require.Regexp(t, `data-label="Spent today">6.45\x{a0}USD\s*<small>and 8.25\x{a0}EUR</small>`, overview)
	require.NotRegexp(t, `14\.70\x{a0}`, overview, "amounts in different currencies are not added")
}

func TestRepeatedAndStaleForms(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	intent, label := v.bought("1", "TRACK1")
	endpoint, event, redelivery := v.delivery()
	v.post("/orders/"+intent+"/cancel", "why", "Duplicate").requireStatus(t, http.StatusConflict)
	for path, form := range map[string][]string{
		"/accounts/sim":              {"action", "pause"},
		"/labels/" + label + "/void": {"seen", "1"},
		"/findings":                  {"item", v.finding(intent) + ":new", "action", "dispute"},
		endpoint + event:             redelivery,
	} {
		for range 2 {
			v.post(path, append([]string{"nonce", "same", "why", "First"}, form...)...).requireStatus(t, http.StatusSeeOther)
		}
		v.post(path, append([]string{"why", "Stale"}, form...)...).requireStatus(t, http.StatusConflict)
	}
	v.post("/accounts/sim", "action", "resume", "seen", "1", "why", "An earlier pause").requireStatus(t, http.StatusConflict)
	v.get("/labels/"+label+"/files/0").requireStatus(t, http.StatusGone)
	log, err := v.Records.Decisions(t.Context(), "staff", "")
	require.NoError(t, err)
	var actions []string
	for _, d := range log.Items {
		actions = append(actions, d.Action)
	}
	require.ElementsMatch(t, []string{"account.pause", "intent.void", "finding.disputed", "webhook.redeliver"}, actions)
}

func TestSettlementKnowsTheServiceThatWasSold(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "SEEN")
	v.exec(`UPDATE carrier_calls SET carrier_code = 'wrong_service', choice_service = 'express'`)
	require.Contains(t, v.get("/doubt/"+id).body, `name="service.`+id+`" value="express"`)
	review := []string{"verdict", "bought", "why", "The label", "item", id + ":1"}
	require.Contains(t, v.post("/doubt/review", review...).body, "The service is express, but the order asks for ground.")
	require.Contains(t, v.post("/doubt/review", append(review, "service."+id, "ground")...).body, "the carrier sold this label as express")
	require.Contains(t, v.post("/doubt/review", append(review, "item", v.doubtful("2", "OTHER")+":1")...).body, "The service is express")
}
