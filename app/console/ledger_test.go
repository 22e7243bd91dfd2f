package console

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/store"
)

type balances = map[ledger.Account]int64

// hasBalances requires the closing balances of last month, both from the stored results and from all history. It ignores accounts
// payable and accruals.
func (v *visitor) hasBalances(want balances) {
	v.t.Helper()
	b := v.Books
	for _, b.Full = range []bool{false, true} {
		j, err := b.Preview(v.t.Context(), lastMonth())
		require.NoError(v.t, err)
		got := balances{}
		for _, balance := range j.Balances {
			got[balance.Account] = balance.Closing
		}
		maps.DeleteFunc(got, func(a ledger.Account, cents int64) bool {
			return cents == 0 || a == ledger.Payable || a == ledger.Accrued
		})
		require.Equal(v.t, want, got, "full: %t", b.Full)
	}
}

// customsTogether imports freight and customs charges for a parcel without a label. It returns the paths of the invoice and of
// the one finding about all customs charges. The label of [clerk] stays accrued, as 6.45 of freight.
func (v *visitor) customsTogether() (invoice, finding string) {
	v.t.Helper()
	invoice = v.bill("D1", lastMonth().FirstDay()+20, "USD",
		line{"freight", "INBOUND77", 120_00}, line{"duty", "INBOUND77", 45_00}, line{"brokerage", "INBOUND77", 15_00}, line{"import_tax", "INBOUND77", 100_00})
	return invoice, "/findings/" + v.value(`SELECT finding_id FROM findings WHERE hold_cents = 16000`)
}

func TestChargesThatAreWithheldTogetherKeepTheirLedgerAccounts(t *testing.T) {
	t.Parallel()
	day := lastMonth().FirstDay() + 22
	for name, test := range map[string]struct {
		then func(v *visitor, finding string)
		want balances
	}{
		"Withheld": {func(*visitor, string) {}, balances{ledger.Held: 280_00}},
		"Acknowledged": {
			func(v *visitor, finding string) { v.decideOn(finding, store.Acknowledge) },
			balances{ledger.Held: 120_00, ledger.Duty: 60_00, ledger.ImportTax: 100_00},
		},
		"CreditedAndWrittenOff": {func(v *visitor, finding string) {
			v.bill("C1", day, "USD", line{"duty", "INBOUND77", -45_00})
			v.decideOn(finding, store.WriteOff)
			v.bill("C2", day, "USD", line{"rounding", "", 0}) // This evaluation stores the write-off.
		}, balances{ledger.Held: 120_00, ledger.WriteOffs: 115_00}},
		"CreditOfDuty": {func(v *visitor, finding string) {
			v.bill("C1", day, "USD", line{"duty", "INBOUND77", -45_00})
			v.decideOn(finding, store.Acknowledge)
		}, balances{ledger.Held: 120_00, ledger.Duty: 15_00, ledger.ImportTax: 100_00}},
		"RecordedCredit": {func(v *visitor, finding string) {
			v.does(finding, "amount", "40.00", "date", day.String(), "reference", "CR-1")
			v.decideOn(finding, store.Acknowledge)
		}, balances{ledger.Held: 120_00, ledger.Duty: 45_00, ledger.ImportTax: 75_00}},
		"AllocatedCredit": {func(v *visitor, finding string) {
			v.bill("C1", day, "USD", line{"service_credit", "", -160_00})
			v.does("/credits/"+v.value(`SELECT credit_id FROM invoice_credits`), amountFor(finding), "160.00", "why", "Agreed")
		}, balances{ledger.Held: 120_00}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := clerk(t)
			_, finding := v.customsTogether()
			test.then(v, finding)
			test.want[ledger.Freight] = 6_45
			v.hasBalances(test.want)
		})
	}
}

func TestWithheldImportVATIsNotReclaimable(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("D1", lastMonth().LastDay(), "USD", line{"freight", "TRACK1", 6_45}, line{"duty", "TRACK1", 900_00}, line{"tax", "TRACK1", 300_00})
	v.hasBalances(balances{ledger.Freight: 6_45, ledger.Held: 1200_00})
}

func TestChargesOfAVoidLabelKeepTheirLedgerAccounts(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = $1`, lastMonth().LastDay().Start(time.UTC))
	v.bill("D1", lastMonth().LastDay()-1, "USD", line{"freight", "TRACK1", 6_45}, line{"duty", "TRACK1", 900_00}, line{"import_tax", "TRACK1", 300_00})
	v.hasBalances(balances{ledger.Receivable: 6_45, ledger.Held: 1200_00})
}

func TestCreditThatIncludesTaxLowersTheTax(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("A1", lastMonth().LastDay()-1, "USD", line{"freight", "STRAY", 10_00}, line{"tax", "STRAY", 2_00})
	v.bill("C1", lastMonth().LastDay(), "USD", line{"adjustment", "STRAY", -12_00})
	v.hasBalances(balances{ledger.Freight: 6_45})
}

func TestAClosedMonthIsCorrectedInEachLedgerAccount(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.customsTogether()
	closed, _, err := v.Books.Close(t.Context(), lastMonth(), books.Signature{Actor: "ann"}, nil)
	require.NoError(t, err)
	for _, id := range []string{"12000", "16000"} {
		v.decideOn("/findings/"+v.value(`SELECT finding_id FROM findings WHERE kind = $1 AND hold_cents = `+id, reconcile.BilledNoLabel), store.Acknowledge)
	}
	next, err := v.Books.Preview(t.Context(), thisMonth())
	require.NoError(t, err)
	adjusted := balances{}
	for _, b := range next.Balances {
		if b.Adjustments != 0 {
			adjusted[b.Account] = b.Adjustments
		}
	}
	require.Equal(t, balances{ledger.Held: -280_00, ledger.Freight: 120_00, ledger.Duty: 60_00, ledger.ImportTax: 100_00}, adjusted)
	again, err := v.Books.Journal(t.Context(), lastMonth(), 0)
	require.NoError(t, err)
	require.Equal(t, closed.Entries, again.Entries)
}
