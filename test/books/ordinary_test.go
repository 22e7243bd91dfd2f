package books

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// These days precede the first of their month, so that march+2 is 2 March.
const february, march day = 31, 59

const (
	ups1, ups2, ups3, ups4         = "1ZA1B2C30300000011", "1ZA1B2C30300000022", "1ZA1B2C30300000033", "1ZA1B2C30300000044"
	fedex1, fedex2, fedex3, fedex4 = "794900000001", "794900000002", "794900000003", "794900000004"
	usps1                          = "9400100000000000000011"
)

// ordinaryCase is a small set of correct invoices, and what Waybill must make of them on 31 March.
type ordinaryCase struct {
	name               string
	settings, carriers string
	purchases          []purchase
	statements         []*statement
	command            []string // run after the night

	findings []string // the tracking number and difference of each finding to review
	// toPay, by invoice, and journal, March's entries by ledger account, apply once all findings are acknowledged.
	toPay, journal amounts
	withheld       amounts // by invoice, before that
}

func bought(entry, account, tracking string, cost int64) purchase {
	return purchase{entry: entry, account: account, tracking: tracking, cost: cost, bought: march + 2}
}

func shipped(tracking string, charges ...charge) item { return item{tracking, march + 2, charges} }

var ordinaryCases = []ordinaryCase{
	{
		name: "own account",
		carriers: `
carriers:
  - {name: easypost-ups, kind: easypost, account: A1B2C3, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: UPS}}`,
		purchases:  []purchase{bought("easypost-ups", upsAccount, ups1, 12_00)},
		statements: []*statement{{ups, "U1", march + 7, []item{shipped(ups1, charge{baseRate, 12_00})}}},
		toPay:      amounts{"U1": 12_00},
		journal:    amounts{"freight": 12_00, "payable": -12_00},
	},
	{
		name: "one wallet",
		carriers: `
default_carrier: easypost
carriers:
  - {name: easypost, kind: easypost, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: USPS}}
  - {name: easypost-ups, kind: easypost, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: UPSDAP}}`,
		purchases: []purchase{bought(easypost, wallet, usps1, 8_00), bought("easypost-ups", wallet, ups1, 12_00)},
		statements: []*statement{
			{easypost, "log", march + 2, []item{shipped(usps1, charge{baseRate, 8_00}), shipped(ups1, charge{baseRate, 12_00})}},
		},
		journal: amounts{"freight": 20_00, "prepaid": -20_00},
	},
	{
		name: "routine corrections",
		purchases: []purchase{
			bought(ups, upsAccount, ups1, 12_00), bought(ups, upsAccount, ups2, 12_00),
			bought(fedex, fedexAccount, fedex1, 12_00), bought(fedex, fedexAccount, fedex2, 12_00),
			bought(fedex, fedexAccount, fedex3, 12_00), bought(fedex, fedexAccount, fedex4, 12_00),
		},
		statements: []*statement{
			{ups, "U1", march + 7, []item{
				shipped(ups1, charge{baseRate, 12_00}), shipped(ups2, charge{baseRate, 12_00}),
				shipped(ups1, withFuel(fuelRate, charge{reclassified, 3_05})...),
			}},
			{ups, "U2", march + 14, []item{shipped(ups2, withFuel(fuelRate, charge{reclassified, 3_05})...)}},
			{fedex, "900000001", march + 12, []item{
				shipped(fedex1, charge{baseRate, 10_00}, charge{reclassified, 3_05}, charge{fuel, 2_61}),
				shipped(fedex2, charge{baseRate, 10_00}, charge{fuel, 2_03}),
				shipped(fedex3, charge{baseRate, 10_00}, charge{fuel, 1_98}),
				shipped(fedex4, charge{baseRate, 10_00}, charge{readdressed, 24_00}, charge{fuel, 6_80}),
			}},
		},
		findings: []string{fedex4 + " 28.80 USD"},
		withheld: amounts{"900000001": 28_80},
		toPay:    amounts{"U1": 27_66, "U2": 3_66, "900000001": 80_47},
		journal:  amounts{"freight": 111_79, "payable": -111_79},
	},
	{
		name:      "unfamiliar names",
		purchases: []purchase{bought(fedex, fedexAccount, fedex1, 10_00), bought(fedex, fedexAccount, fedex2, 14_70)},
		statements: []*statement{{fedex, "900000001", march + 12, []item{
			shipped(fedex1, charge{baseRate, 10_00}, charge{deliveryAndReturns, 0}),
			shipped(fedex2, charge{baseRate, 10_00}, charge{nonMachinable, 4_70}),
			shipped("", charge{weeklyFee, 23_00}),
		}}},
		toPay:   amounts{"900000001": 47_70},
		journal: amounts{"freight": 24_70, "fees": 23_00, "payable": -47_70},
	},
	{
		name:      "going live",
		settings:  "since: 2015-03-01\n",
		purchases: []purchase{bought(ups, upsAccount, ups1, 10_00)},
		statements: []*statement{
			{ups, "U0", february + 21, []item{
				{ups2, february + 17, []charge{{baseRate, 40_00}}}, {ups3, february + 17, []charge{{baseRate, 60_00}}},
			}},
			{ups, "U1", march + 7, []item{shipped(ups1, charge{baseRate, 10_00}), shipped(ups4, charge{baseRate, 15_00})}},
		},
		command:  []string{"payments", "opening", "--carrier", ups, "--through", "2015-02-28", "--why", "paid"},
		findings: []string{ups4 + " 15.00 USD"},
		withheld: amounts{"U1": 15_00},
		toPay:    amounts{"U0": 0, "U1": 25_00},
		journal:  amounts{"freight": 25_00, "payable": 75_00, "cash": -100_00}, // U0 counts as paid on its due date.
	},
	{
		name:       "awaited refund",
		purchases:  []purchase{{entry: easypost, account: wallet, tracking: usps1, cost: 8_00, bought: march + 17, voided: true}},
		statements: []*statement{{easypost, "log", march + 17, []item{{usps1, march + 17, []charge{{baseRate, 8_00}}}}}},
		journal:    amounts{"freight": 0, "receivable": 8_00, "prepaid": -8_00},
	},
}

func TestOrdinaryInvoices(t *testing.T) {
	t.Parallel()
	for _, c := range ordinaryCases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := c.install(t)
			w.nightly(march + 31)
			require.Empty(t, w.claims(march+31))
			require.Empty(t, differences(c.withheld, w.invoiceColumn("held")), "withheld")
			if c.command != nil {
				w.reconcile(c.command...)
			}

			var findings []string
			for _, f := range w.toReview() {
				findings = append(findings, f.key("tracking_no", "difference"))
				w.reconcile("findings", "ack", f["finding_id"], "--why", "correct", "--actor", "clerk")
			}
			require.ElementsMatch(t, c.findings, findings)
			require.Empty(t, differences(c.toPay, w.invoiceColumn("to_pay")), "to pay")

			w.reconcile("close", "2015-02", "--actor", "clerk")
			w.reconcile("close", "2015-03", "--actor", "clerk")
			journal, _ := w.reconcile("journal", "2015-03")
			require.Empty(t, differences(c.journal, sumBy(parseTable(t, journal, ','), "ledger_account")), journal)
		})
	}
}

func (c ordinaryCase) install(t *testing.T) *waybill {
	t.Helper()
	if c.carriers != "" {
		c.settings += "carriers: carriers.yaml\n"
	}
	w := installWithDefaults(t, c.settings)
	w.write("carriers.yaml", c.carriers)
	w.insertPurchases(c.purchases)
	for _, s := range c.statements {
		w.deliver(s)
	}
	return w
}

// invoiceColumn returns one amount of each invoice, by its number.
func (w *waybill) invoiceColumn(name string) amounts {
	listed, _ := w.reconcile("invoices")
	column := amounts{}
	for _, r := range parseTable(w.t, listed, ',') {
		column.add(r.cents(name), r["invoice_no"])
	}
	return column
}
