package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

// partlyCredited returns the paths of a finding of 48.00 USD, and of the credit that settles 36.00 USD of it.
func (v *visitor) partlyCredited() (finding, credit string) {
	v.t.Helper()
	v.bill("A1", today()-2, "USD", line{"freight", "STRAY", 48_00})
	finding, credit = v.decide(reconcile.BilledNoLabel, store.Dispute), v.lumpCredit("C1", 36_00)
	v.does(credit, amountFor(finding), "36.00", "why", "Agreed")
	return finding, credit
}

func TestDecisionCoversTheAmountShown(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	finding, credit := v.partlyCredited()
	items := []string{v.sees(finding, "Withheld 12.00 USD").input(t, "item"), v.sees("/findings?state=disputed").input(t, "item")}
	group := v.sees("/findings?state=disputed").input(t, "seen")
	v.does(credit+"/undo", "why", "Wrong finding")

	for _, action := range []store.Action{store.WriteOff, store.Acknowledge, store.Credit, store.Reopen, store.Accept} {
		for _, item := range items {
			v.refuses(http.StatusConflict, "have changed since they were shown", "/findings", "item", item, "action", string(action), "why", "Too small")
		}
	}
	v.refuses(http.StatusConflict, "not those that were shown", "/findings/groups", "state", "disputed", "seen", group, "action", "write_off", "why", "Too small")
	v.does("/findings", "item", items[0], "action", "note", "why", "A note covers no amount")
	v.sees(finding, "State Disputed", "Withheld 48.00 USD")

	v.decideOn(finding, store.WriteOff)
	v.sees(finding, "Written off")
}

func TestEarlierDecisionDoesNotExcuseAnotherOne(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	finding, credit := v.partlyCredited()
	item := v.sees(finding).input(t, "item")
	v.does(credit+"/undo", "why", "Wrong finding")
	v.decideOn(finding, store.Acknowledge)
	v.post("/findings", "item", item, "action", "write_off", "why", "Checked").requireStatus(t, http.StatusConflict)
}

func TestMarkAsCreditedWaitsForAnUndoneAllocation(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	finding, credit := v.partlyCredited()
	_, _, err := store.New(v.Books.DB).UndoCredit(t.Context(), strings.TrimPrefix(credit, "/credits/"), "bob", "Not evaluated yet")
	require.NoError(t, err)
	item := v.sees(finding, "Withheld 12.00 USD").input(t, "item")
	v.refuses(http.StatusConflict, "have changed since they were shown", "/findings", "item", item, "action", "credit", "why", "Paid")
}

func TestSecondDisputeOfALineIsSeen(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 645})
	dispute := func(amount, why, replaces string) response {
		return v.post(path+"/dispute", "line", "1", "tracking", "TRACK1", "amount", amount, "why", why, "replaces", replaces)
	}
	dispute("3.33", "Delivered late", "").requireStatus(t, http.StatusSeeOther)
	dispute("3.33", "Delivered late", "").requireStatus(t, http.StatusSeeOther)
	finding := "/findings/" + v.value(`SELECT finding_id FROM disputed_charges`)
	for _, seen := range []string{"", "1.00"} {
		refused := dispute("2.00", "Box damaged", seen).requireStatus(t, http.StatusConflict)
		require.Contains(t, refused.text(), "already has a claim of 3.33 USD")
		require.Equal(t, "3.33", refused.input(t, "replaces"))
	}
	require.NotContains(t, v.sees(finding, "Withheld 3.33 USD").text(), "Box damaged")

	form := v.sees(v.sees(path).linkTo(t, "Change the claim"), "3.33 USD", "Delivered late", "Replace claim")
	dispute("5.33", "Late and damaged", form.input(t, "replaces")).requireStatus(t, http.StatusSeeOther)
	dispute("5.33", "Late and damaged", form.input(t, "replaces")).requireStatus(t, http.StatusSeeOther)
	dispute("2.00", "Only damaged", "5.33").requireStatus(t, http.StatusSeeOther)
	entries := []string{"Delivered late", "Late and damaged (changed the claim from 3.33 USD to 5.33 USD)", "Only damaged (changed the claim from 5.33 USD to 2.00 USD)"}
	v.sees(finding, append(entries, "State Disputed", "Withheld 2.00 USD")...)
	require.Equal(t, "3", v.value(`SELECT count(*)::text FROM finding_changes WHERE finding_id IN (SELECT finding_id FROM disputed_charges)`))
	log, err := v.Records.Decisions(t.Context(), "", "")
	require.NoError(t, err)
	var logged []string
	for _, d := range log.Items {
		if d.Action == "finding.disputed" {
			logged = append(logged, d.Reason)
		}
	}
	require.ElementsMatch(t, entries, logged)

	v.decideOn(finding, store.Credit)
	require.Contains(t, dispute("1.00", "Less", "2.00").requireStatus(t, http.StatusConflict).text(), "has credited")
	dispute("6.00", "More", "2.00").requireStatus(t, http.StatusSeeOther)
	v.sees(finding, "State Disputed", "Withheld 4.00 USD")
}

func TestDisputeOfAWholeLineCoversTheAmountShown(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 645})
	require.Equal(t, "6.45", v.sees(v.sees(path).linkTo(t, "Dispute")).input(t, "billed"))
	v.does(path+"/dispute", "line", "1", "tracking", "TRACK1", "billed", "5.00", "why", "Lost")
	require.Equal(t, "500", v.value(`SELECT cents::text FROM disputed_charges`))
}
