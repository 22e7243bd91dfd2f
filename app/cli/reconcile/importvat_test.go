package reconcile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withExport returns an installation with one label of 50.00, which invoice F bills with 4.00 of VAT.
func withExport(t *testing.T) (b *bundle, config string) {
	t.Helper()
	b = setup(t)
	b.export(b.buy(label{n: 1, cents: 5000}))
	b.bill("F", "2015-03-06", "freight 1 50.00", "tax 1 4.00")
	return b, b.nightlyConfig("")
}

// requireTaxes checks the balances of the accounts tax and import_tax for March.
func (b *bundle) requireTaxes(tax, importTax int64) {
	b.t.Helper()
	ledger := b.marchLedger()
	require.Equal(b.t, []int64{tax, importTax}, []int64{ledger["tax"], ledger["import_tax"]}, ledger)
}

func TestImportVATOnAFedExDutyInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 5000, tracking: "770000000001", account: "510000001"})
	b.buy(label{n: 2, cents: 5000, tracking: "770000000002", account: "510000001"})
	b.exec(`UPDATE labels SET carrier = 'fedex'; UPDATE label_intents SET carrier = 'fedex'`)
	b.file("fedex.csv", "Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due,Air Waybill Number,"+
		"Ship Date,Air Waybill Total Amount"+strings.Repeat(",Air Waybill Charge Label,Air Waybill Charge Amount", 3)+`
510000001,701,2015-03-06,USD,108.00,770000000001,2015-03-02,54.00,Freight Charges,40.00,Fuel Surcharge,10.00,Vietnam VAT,4.00
510000001,701,2015-03-06,USD,108.00,770000000002,2015-03-02,54.00,Freight Charges,40.00,Fuel Surcharge,10.00,Canada HST,4.00
510000001,702,2015-03-13,USD,110.00,770000000001,2015-03-02,85.00,Duty & Tax,10.00,VAT/Consumption Tax,60.00,Duty Disbursement Fee,15.00
510000001,702,2015-03-13,USD,110.00,770000000002,2015-03-02,25.00,Canada HST,16.00,Duty Disbursement Fee,9.00,,
`)
	require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 31).status)
	require.Equal(t, map[string]int64{"freight": 10000, "duty": 3400, "tax": 800, "import_tax": 7600, "payable": -21800}, b.marchLedger())
}

func TestImportVATThatIsHeldCreditedOrWrittenOff(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		settle    func(b *bundle, finding string)
		importTax int64
	}{
		"Held":         {func(*bundle, string) {}, 0},
		"Acknowledged": {func(b *bundle, finding string) { b.decide("ack", finding) }, 120000},
		"WrittenOff":   {func(b *bundle, finding string) { b.must("findings", "write-off", finding, "--why=lost") }, 0},
		"Credited":     {func(b *bundle, _ string) { b.bill("C", "2015-03-20", "tax 1 -200.00") }, 0},
		"Recorded":     {func(b *bundle, finding string) { b.must("findings", "credit", finding, "--why=won") }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, config := withExport(t)
			b.bill("D", "2015-03-13", "tax 1 1200.00")
			b.nightly(config, 30)
			test.settle(b, b.findingID("D"))
			b.nightly(config, 31)
			b.requireTaxes(400, test.importTax)
		})
	}
}

func TestImportVATCreditThatIsAllocatedToAnotherParcel(t *testing.T) {
	t.Parallel()
	b, config := withExport(t)
	b.buy(label{n: 2, cents: 5000})
	b.bill("D", "2015-03-13", "freight 2 150.00", "duty 1 5.00", "tax 1 60.00")
	b.bill("C", "2015-03-20", "tax 1 -160.00")
	b.nightly(config, 31)
	b.requireTaxes(400, -10000)
	credit, _ := b.credit("C")
	b.must("credits", "allocate", credit, b.findingID("over_billed"), "--amount=100.00", "--why=lump sum")
	b.requireTaxes(400, 0)
}

func TestImportVATIsCorrectedInTheOpenMonth(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 5000})
	b.bill("T", "2015-03-13", "tax 1 10.00")
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	b.requireTaxes(0, 1000)
	b.must("close", "2015-03")
	march := b.must("journal", "2015-03")

	b.bill("F", "2015-04-03", "freight 1 50.00") // The freight now explains the tax.
	b.nightly(config, 31, "--as-of=2015-04-30")
	require.Equal(t, march, b.must("journal", "2015-03"))
	april := b.monthsLedger("2015-04")
	require.Equal(t, []string{"10.00", "-10.00"}, []string{april["tax"], april["import_tax"]})
}

func TestImportVATOnAWholeInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 5000})
	b.bill("F", "2015-03-06", "freight 1 50.00", "tax - 4.00")
	b.bill("D", "2015-03-13", "duty 1 10.00", "brokerage 1 15.00", "tax - 60.00")
	b.nightly(b.nightlyConfig(""), 31)
	b.requireTaxes(400, 0)
	b.decide("ack", b.findingID("billed_no_label"))
	b.requireTaxes(400, 6000)
}
