package books

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/testdb"
)

// shipper is an account number with its labels, and its invoices in the neutral format. Labels are bought on 2 March.
type shipper struct {
	entry, account, currency string
	purchases                []purchase
	invoices                 [][]billed
}

// billed is a line of a shipper's invoice. The ship date is optional.
type billed struct {
	kind, tracking string
	cents          int64
	shipped        day
}

func newShipper(n int, currency string) *shipper {
	return &shipper{entry: "acme", account: fmt.Sprint(700000 + n), currency: currency, invoices: make([][]billed, 2)}
}

// buy adds labels, and returns their tracking numbers.
func (s *shipper) buy(count int, cost int64, o order) (numbers []string) {
	for range count {
		p := bought(s.entry, s.account, fmt.Sprintf("%s%06d", s.account, len(s.purchases)), cost)
		p.currency, p.order = s.currency, o
		s.purchases, numbers = append(s.purchases, p), append(numbers, p.tracking)
	}
	return numbers
}

// bill adds a line for each number to an invoice, or one line without a number.
func (s *shipper) bill(invoice int, kind string, cents int64, numbers ...string) {
	if len(numbers) == 0 {
		numbers = []string{""}
	}
	for _, number := range numbers {
		s.invoices[invoice] = append(s.invoices[invoice], billed{kind: kind, tracking: number, cents: cents})
	}
}

// ship buys labels, and bills their price on the first invoice.
func (s *shipper) ship(count int, cost int64, o order) []string {
	numbers := s.buy(count, cost, o)
	s.bill(0, "freight", cost, numbers...)
	return numbers
}

// shipEarly bills parcels that were shipped before 1 March, and so have no label.
func (s *shipper) shipEarly(count int, cents int64) (numbers []string) {
	for range count {
		number := fmt.Sprintf("%s9%05d", s.account, len(s.invoices[0]))
		s.invoices[0], numbers = append(s.invoices[0], billed{"freight", number, cents, february + 20}), append(numbers, number)
	}
	return numbers
}

// deliverNeutral writes one of a shipper's invoices, which are dated 9 and 16 March.
func (w *waybill) deliverNeutral(s *shipper, n int) {
	if len(s.invoices[n]) == 0 {
		return
	}
	amount := func(cents int64) string { return carrier.Money{Cents: cents, Currency: s.currency}.Decimal() }
	var total int64
	for _, l := range s.invoices[n] {
		total += l.cents
	}
	var out strings.Builder
	out.WriteString("invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,ship_date,amount,invoice_total\n")
	for i, l := range s.invoices[n] {
		var shipped string
		if l.shipped != 0 {
			shipped = l.shipped.String()
		}
		fmt.Fprintf(&out, "%s-%d,%s,%s,%s,%s,%d,%s,%s,%s,%s,%s\n", s.account, n, march+9+day(7*n), s.entry, s.account, s.currency, i+1,
			l.kind, l.tracking, shipped, amount(l.cents), amount(total))
	}
	w.write(fmt.Sprintf("invoices/%s-%d.csv", s.account, n), out.String())
}

func reconcileShippers(t *testing.T, shippers ...*shipper) *waybill {
	t.Helper()
	w := installWithDefaults(t, "since: 2015-03-01\n")
	var purchases []purchase
	for _, s := range shippers {
		purchases = append(purchases, s.purchases...)
		for n := range s.invoices {
			w.deliverNeutral(s, n)
		}
	}
	w.insertPurchases(purchases)
	w.nightly(march + 17)
	return w
}

// toReviewOn sums the differences that a night reports for review, by account number. The entries are sorted.
func (w *waybill) toReviewOn(asOf day) map[string][]string {
	type key struct{ account, currency, what string }
	sums := map[key]int64{}
	for _, rows := range w.rowsByInvoice(asOf, "exceptions.csv") {
		for _, f := range only(rows, func(f row) bool { return f["severity"] != "info" && f["state"] != "acknowledged" }) {
			currency := cmp.Or(f["billed_currency"], f["expected_currency"])
			cents, err := carrier.ParseCents(f["difference"], currency)
			require.NoError(w.t, err, f)
			sums[key{f["account"], currency, f.key("kind", "why")}] += cents
		}
	}
	found := map[string][]string{}
	for k, cents := range sums {
		found[k.account] = append(found[k.account], k.what+" "+carrier.Money{Cents: cents, Currency: k.currency}.Decimal())
		slices.Sort(found[k.account])
	}
	return found
}

var (
	inUS, inGB = order{from: "US"}, order{from: "GB"}
	export     = order{from: "US", to: "GB", declared: 120_00}
)

// ordinaryMonth has a correction worth 2 dollars, a weekly fee worth 36 and an export, given the minor units of a dollar.
func ordinaryMonth(country string, dollar, taxPercent int64) func(*shipper) {
	return func(s *shipper) {
		numbers := s.ship(10, 20*dollar, order{from: country})
		s.bill(0, "weight", 2*dollar, numbers[0])
		s.bill(0, "invoice_level", 36*dollar)
		s.bill(0, "tax", 238*dollar*taxPercent/100)
		abroad := s.buy(1, 60*dollar, order{from: country, to: "US", declared: 400_00})
		s.bill(1, "freight", 60*dollar, abroad...)
		s.bill(1, "duty", 120*dollar, abroad...)
		s.bill(1, "brokerage", 15*dollar, abroad...)
	}
}

var groundCases = []struct {
	name, currency string
	build          func(*shipper)
	review         []string
	// approved is what the invoices approve within their limits, and then on another ground than a quote.
	approved string
}{
	{name: "customs on domestic parcels", build: func(s *shipper) {
		numbers := s.ship(10, 6_45, inUS)
		s.bill(0, "tax", 840_00, numbers[0])
		s.bill(0, "duty", 999_00, numbers[1:]...)
	}, review: []string{"tax_or_duty parcel_without_a_declaration 9831.00"}, approved: "0.00 0.00"},
	{name: "customs on unknown orders", build: func(s *shipper) {
		numbers := s.ship(10, 6_45, order{})
		s.bill(0, "tax", 840_00, numbers[0])
		s.bill(0, "duty", 999_00, numbers[1:]...)
		s.bill(1, "brokerage", 15_00, s.ship(10, 6_45, order{})...)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 9831.00"}, approved: "150.00 0.00"},
	{name: "customs within a customs union", currency: "EUR", build: func(s *shipper) {
		s.bill(0, "duty", 490_00, s.ship(1, 6_45, order{from: "DE", to: "FR"})...)
	}, review: []string{"tax_or_duty parcel_without_a_declaration 490.00"}},
	{name: "customs on a return from abroad", build: func(s *shipper) {
		s.bill(0, "duty", 30_00, s.ship(1, 40_00, order{from: "GB", to: "US", isReturn: true})...)
		s.bill(0, "duty", 20_00, s.ship(1, 40_00, order{from: "GB", to: "US", isReturn: true, declared: 120_00, dutiesPaidBy: "recipient"})...)
	}, approved: "30.00 20.00"},
	{name: "customs that the recipient should pay", build: func(s *shipper) {
		numbers := s.ship(6, 40_00, order{from: "US", to: "FR", declared: 900_00, dutiesPaidBy: "recipient"})
		s.bill(0, "duty", 200_00, numbers[0])
		s.bill(1, "duty", 200_00, numbers[1:]...)
		s.bill(1, "duty", 200_00, s.ship(5, 40_00, order{from: "US", to: "FR", declared: 900_00, dutiesPaidBy: "sender"})...)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 1000.00"}, approved: "200.00 1000.00"},
	{name: "customs above the declared value", build: func(s *shipper) {
		s.bill(1, "duty", 200_00, s.ship(1, 40_00, export)...)
	}, review: []string{"tax_or_duty implausible_for_the_declared_value 200.00"}},
	{name: "ordinary customs", build: func(s *shipper) {
		numbers := slices.Concat(s.ship(30, 40_00, export), s.ship(1, 40_00, order{from: "GB", to: "US", declared: 120_00, isReturn: true}))
		s.bill(0, "tax", 11_60, numbers[:5]...) // Import VAT of 29% of the freight.
		s.bill(1, "duty", 14_40, numbers...)
		s.bill(1, "import_tax", 34_88, numbers[5:]...)
		s.bill(1, "brokerage", 32_00, numbers...)
	}, approved: "0.00 2403.28"},
	{name: "a rate of tax that no country has", build: func(s *shipper) {
		s.ship(10, 6_45, order{})
		s.bill(0, "tax", 19_35)
	}, review: []string{"unverified_charges tax_above_the_lawful_rate 1.93"}},
	{name: "VAT within the US", build: func(s *shipper) {
		s.bill(0, "tax", 2_40, s.ship(10, 10_00, inUS)...)
	}, review: []string{"unverified_charges tax_above_the_lawful_rate 16.70"}},
	{name: "British VAT of 26%", currency: "GBP", build: func(s *shipper) {
		s.ship(10, 10_00, inGB)
		s.bill(0, "tax", 26_00)
	}, review: []string{"unverified_charges tax_above_the_lawful_rate 6.00"}},
	{name: "lawful tax", currency: "GBP", build: func(s *shipper) {
		numbers := s.ship(10, 3_03, inGB)
		s.bill(0, "tax", 61, numbers[:6]...)
		s.bill(0, "service_credit", -2_00, numbers[0]) // It has no tax.
		s.bill(1, "tax", 61, numbers[6:9]...)
		s.bill(0, "tax", 2_00, s.ship(1, 10_00, order{from: "US", to: "GB", isReturn: true})...)
	}, approved: "0.00 0.00"},
	{name: "tax on the whole invoice beside an untaxed credit", currency: "GBP", build: func(s *shipper) {
		s.bill(0, "service_credit", -10_00, s.ship(10, 10_00, inGB)[0])
		s.bill(0, "tax", 20_00)
	}},
	{name: "late tax above the lawful rate", currency: "GBP", build: func(s *shipper) {
		s.bill(1, "tax", 2_60, s.ship(1, 10_00, inGB)...)
	}, review: []string{"tax_or_duty parcel_without_a_declaration 2.60"}},
	{name: "prices that include tax", currency: "EUR", build: func(s *shipper) {
		s.entry = "fedex"
		old := s.buy(2, 119_00, order{from: "DE", revision: 3})
		s.bill(0, "freight", 100_00, old[0])
		s.bill(0, "tax", 19_00, old[0])
		s.bill(0, "freight", 119_00, old[1])
		s.bill(0, "tax", 22_61, old[1])
		s.bill(0, "tax", 19_00, s.ship(1, 100_00, order{from: "DE"})...)
		s.bill(1, "freight", 119_00, s.buy(5, 119_00, order{from: "DE", revision: 3})...)
		s.bill(1, "tax", 113_05)
	}, review: []string{"small_differences same_difference_on_many_parcels 95.00"}, approved: "19.00 0.00"},
	{name: "a fee on every parcel", build: func(s *shipper) {
		s.bill(0, "invoice_level", 5_00, s.ship(10, 6_45, inUS)...)
	}, review: []string{"small_differences same_difference_on_many_parcels 50.00"}},
	{name: "a fee on each invoice", build: func(s *shipper) {
		numbers := s.ship(1, 6_45, inUS)
		s.bill(0, "invoice_level", 5_00, numbers...)
		s.bill(1, "invoice_level", 4_00, numbers...)
	}, review: []string{"invoice_level_charge fee_on_top_of_the_price 4.00"}, approved: "5.00 0.00"},
	{name: "a reseller's fee", build: func(s *shipper) {
		s.entry = "shipengine"
		s.bill(0, "invoice_level", 8, s.ship(50, 6_45, inUS)...)
	}, approved: "0.00 4.00"},
	{name: "fees and differences share the limit", build: func(s *shipper) {
		s.bill(0, "weight", 45_00, s.ship(100, 300_00, inUS)[:8]...)
		s.bill(0, "invoice_level", 200_00)
	}, review: []string{"small_differences corrections_add_up 360.00"}, approved: "200.00 0.00"},
	{name: "no price, and no usual one", build: func(s *shipper) {
		s.bill(0, "freight", 249_00, s.buy(10, 0, inUS)...)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 2490.00"}},
	{name: "no price, and far above the usual one", build: func(s *shipper) {
		s.ship(20, 6_45, inUS)
		s.bill(1, "freight", 249_00, s.buy(10, 0, inUS)...)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 2490.00"}},
	{name: "usual prices", build: func(s *shipper) {
		s.bill(1, "freight", 40_00, s.buy(20, 40_00, inUS)...)
		s.bill(0, "freight", 45_00, s.buy(20, 0, inUS)...)
		s.shipEarly(20, 48_00)
	}, approved: "0.00 1860.00"},
	{name: "before the start date", build: func(s *shipper) {
		s.ship(20, 6_45, inUS)
		s.shipEarly(1, 9000_00)
		s.shipEarly(5, 200_00)
	}, review: []string{"billed_no_label above_the_limit_in_the_rules 9000.00", "unverified_charges above_the_limit_of_the_invoice 1000.00"}},
	{name: "tiny charges do not lower the average", build: func(s *shipper) {
		s.ship(20, 6_45, inUS)
		s.shipEarly(3, 240_00)
		s.shipEarly(100, 1)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 720.00"}, approved: "1.00 0.00"},
	{name: "a correction is no parcel", build: func(s *shipper) {
		s.ship(20, 6_45, inUS)
		s.bill(1, "weight", 7_50, s.shipEarly(80, 6_45)...)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 600.00"}, approved: "0.00 516.00"},
	{name: "a surcharge on freight that is not billed", build: func(s *shipper) {
		s.bill(1, "freight", 0, s.ship(100, 6_45, inUS)...)
		s.bill(1, "fuel", 645_00)
	}, review: []string{"unverified_charges above_the_limit_of_the_invoice 645.00"}},
	{name: "rupees", currency: "INR", build: ordinaryMonth("IN", 85_00, 18)},
	{name: "kronor", currency: "SEK", build: ordinaryMonth("SE", 10_00, 25)},
	{name: "yen", currency: "JPY", build: ordinaryMonth("JP", 150, 10)},
	{name: "an overcharge in yen", currency: "JPY", build: func(s *shipper) {
		s.bill(0, "weight", 3000, s.ship(1, 1500, order{from: "JP"})...)
	}, review: []string{"adjustment carrier_corrected_the_price 3000"}},
}

func TestEveryApprovedAmountHasAGround(t *testing.T) {
	t.Parallel()
	var shippers []*shipper
	for n, c := range groundCases {
		s := newShipper(n, cmp.Or(c.currency, "USD"))
		c.build(s)
		shippers = append(shippers, s)
	}
	w := reconcileShippers(t, shippers...)
	check := func(when string, asOf day) {
		found, invoices := w.toReviewOn(asOf), w.rowsByInvoice(asOf, "invoices.csv")
		for n, c := range groundCases {
			t.Run(c.name+when, func(t *testing.T) {
				account := shippers[n].account
				require.Equal(t, c.review, found[account])
				if c.approved == "" {
					return
				}
				var above, without int64
				for _, r := range slices.Concat(invoices[account+" "+(march+9).String()], invoices[account+" "+(march+16).String()]) {
					above, without = above+r.cents("approved_above_quotes"), without+r.cents("approved_without_quote")
				}
				require.Equal(t, c.approved, decimal(above)+" "+decimal(without))
			})
		}
	}
	check("", march+17)

	testdb.Exec(t, w.pool, `UPDATE label_intents SET erased_at = now(), request = '{}'`)
	w.nightly(march+18, "--full")
	check(", erased", march+18)
}

func TestAnAcknowledgedRateOrPriceIsAGround(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]int{"ack": 1, "write-off": 2} {
		t.Run(action, func(t *testing.T) {
			t.Parallel()
			taxed, unpriced := newShipper(1, "GBP"), newShipper(2, "USD")
			for _, s := range []*shipper{taxed, unpriced} {
				s.invoices = append(s.invoices, nil)
			}
			for n, percent := range []int64{22, 22, 24} {
				numbers := taxed.buy(10, 10_00, inGB)
				taxed.bill(n, "freight", 10_00, numbers...)
				taxed.bill(n, "tax", 10*percent, numbers...)
				unpriced.bill(n, "freight", []int64{40_00, 45_00, 90_00}[n], unpriced.buy(20, 0, inUS)...)
			}
			w := reconcileShippers(t, taxed, unpriced)
			w.nightly(march + 24)
			require.Len(t, w.toReview(), 6)
			for _, f := range only(w.toReview(), func(f row) bool { return strings.HasSuffix(f["invoice_no"], "-0") }) {
				if action == "write-off" {
					w.reconcile("findings", "dispute", f["finding_id"], "--why", "wrong", "--actor", "clerk")
				}
				w.reconcile("findings", action, f["finding_id"], "--why", "checked", "--actor", "clerk")
			}
			w.nightly(march + 25)
			require.Len(t, w.toReview(), 2*want, "a higher rate or price still needs review, and a write-off accepts nothing")
		})
	}
}

func TestAVoidApprovesNothingMore(t *testing.T) {
	t.Parallel()
	s, raised := newShipper(1, "USD"), newShipper(2, "USD")
	numbers := s.buy(5, 6_45, inUS)
	s.bill(0, "freight", 645_00, numbers[0])
	s.bill(0, "freight", 6_45, numbers[1:]...)
	s.bill(0, "chargeback", 80_00, numbers[1])
	s.bill(0, "duty", 4000_00, numbers[2])
	raised.bill(0, "freight", 11_45, raised.buy(5, 6_45, inUS)...)
	w := reconcileShippers(t, s, raised)
	for _, f := range only(w.toReview(), func(f row) bool { return f["kind"] == "over_billed" }) {
		w.reconcile("findings", "dispute", f["finding_id"], "--why", "wrong", "--actor", "clerk")
	}
	w.nightly(march + 18)
	before := w.invoiceColumn("held")
	require.Equal(t, amounts{"700001-0": 4718_55, "700002-0": 25_00}, before)

	testdb.Exec(t, w.pool, `UPDATE labels SET void_state = 'voided', voided_at = $1`, (march+19).at(12, w.zone))
	w.nightly(march + 19)
	require.Equal(t, before, w.invoiceColumn("held"))
	claims := w.claims(march + 19)
	require.True(t, slices.ContainsFunc(claims, func(c row) bool { return c.key("amount_claimed", "state") == "638.55 disputed" }), claims)

	w.nightly(march + 19 + refundDays)
	require.Equal(t, amounts{"700001-0": 4750_80, "700002-0": 57_25}, w.invoiceColumn("held"), "the refunds are overdue")

	for _, s := range []*shipper{s, raised} {
		for _, l := range s.invoices[0] {
			s.bill(1, "void_credit", -l.cents, l.tracking)
		}
		w.deliverNeutral(s, 1)
	}
	w.nightly(march + 20 + refundDays)
	require.Empty(t, w.toReview())
	require.Empty(t, differences(amounts{}, w.invoiceColumn("held")))
}

func TestAnAcknowledgedOverchargeIsDueAfterAVoid(t *testing.T) {
	t.Parallel()
	for _, voidFirst := range []bool{false, true} {
		t.Run(fmt.Sprint("void first: ", voidFirst), func(t *testing.T) {
			t.Parallel()
			s := newShipper(1, "USD")
			numbers := s.buy(1, 6_45, inUS)
			s.bill(0, "freight", 645_00, numbers...)
			w := reconcileShippers(t, s)
			steps := []func(){
				func() {
					w.reconcile("findings", "ack", w.toReview()[0]["finding_id"], "--why", "heavy", "--actor", "clerk")
				},
				func() {
					testdb.Exec(t, w.pool, `UPDATE labels SET void_state = 'voided', voided_at = $1`, (march+18).at(12, w.zone))
				},
			}
			if voidFirst {
				slices.Reverse(steps)
			}
			for n, step := range steps {
				step()
				w.nightly(march + 18 + day(n))
			}
			require.Empty(t, w.toReview())

			s.bill(1, "void_credit", -6_45, numbers...)
			w.deliverNeutral(s, 1)
			w.nightly(march + 20 + refundDays)
			require.Equal(t, int64(638_55), w.invoiceColumn("held")["700001-0"])
			require.Len(t, w.toReview(), 1)
			require.Equal(t, "void_credit_missing", w.toReview()[0]["kind"])
		})
	}
}
