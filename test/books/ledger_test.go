package books

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// TestEachLedgerAccountKeepsItsLines withholds mixed charges for parcels without labels, and then credits, approves and writes off
// some of them. After each step, every ledger account must have exactly its own lines that were approved and not credited.
func TestEachLedgerAccountKeepsItsLines(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			w, chance := installWithDefaults(t, ""), rand.New(rand.NewPCG(seed, 9))
			var charges, credits []*line
			for n := range 24 {
				parcel := &balance{tracking: fmt.Sprint("IN", n)}
				for _, kind := range []string{"freight", "fuel", "duty", "brokerage", "import_tax"} {
					if chance.IntN(4) > 0 {
						charges = append(charges, &line{balance: parcel, kind: kind, net: 2 + chance.Int64N(300_00)})
					}
				}
			}
			open, outcome := make(map[*line]int64), make(map[string]string) // The outcome is by tracking number.
			for _, l := range charges {
				open[l] = l.net
			}
			check := func(what string) {
				want := amounts{}
				for l, cents := range open {
					to := map[string]string{"": "held", "ack": expense(l), "write-off": "write_offs", "credit": "payable"}[outcome[l.tracking()]]
					want.add(cents, ledgerKey("A1", "USD", to, ""))
					want.add(-cents, ledgerKey("A1", "USD", "payable", ""))
				}
				w.nightly(20)
				for _, flags := range [][]string{nil, {"--full"}} {
					journal, _ := w.reconcile(append([]string{"journal", "2015-01", "--preview"}, flags...)...)
					require.Empty(t, differences(want, ledgerOf(parseTable(t, journal, ','))), "%s %s", what, flags)
				}
			}
			w.write("invoices/I1.csv", unlabelledInvoice("I1", 5, charges))
			check("withheld")

			// A credit note of a parcel's customs charges has several lines, in several ledger accounts.
			for _, l := range only(charges, func(l *line) bool { return expense(l) != "freight" && chance.IntN(2) == 0 }) {
				credit := &line{balance: l.balance, kind: l.kind, net: -1 - chance.Int64N(l.net-1)}
				credits, open[l] = append(credits, credit), l.net+credit.net
			}
			w.write("invoices/C1.csv", unlabelledInvoice("C1", 12, credits))
			check("credited")

			for _, f := range w.toReview() {
				parcel := f["tracking_no"]
				if outcome[parcel] == "" {
					outcome[parcel] = []string{"ack", "write-off", "credit"}[chance.IntN(3)]
				}
				if outcome[parcel] == "credit" {
					w.reconcile("credits", "record", f["finding_id"], "--date=2015-01-15", "--reference=CR", "--why=agreed")
				} else {
					w.reconcile("findings", outcome[parcel], f["finding_id"], "--why=checked")
				}
			}
			check("decided")
		})
	}
}

// unlabelledInvoice prints lines as an invoice of the account A1.
func unlabelledInvoice(number string, date day, lines []*line) string {
	rows := []string{"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total"}
	for n, l := range lines {
		rows = append(rows, fmt.Sprintf("%s,%s,acme,A1,USD,%d,%s,%s,%s,%s", number, date, n+1, l.kind, l.tracking(), decimal(l.net), decimal(sumNet(lines))))
	}
	return strings.Join(rows, "\n") + "\n"
}

// checkLedger compares the sum of journal rows with the truth. The play continues after a difference.
func (p *play) checkLedger(asOf day, rows []row, what string) {
	want, got := p.ledger(asOf), ledgerOf(rows)
	// Tax on a whole invoice may be allocated to the shops, or to none of them.
	for _, a := range accounts {
		for _, shop := range shops[1:] {
			if key := ledgerKey(a.number, a.currency, "tax", shop); a.tax == taxPerInvoice && got[key] == 0 {
				want[ledgerKey(a.number, a.currency, "tax", "")] += want[key]
				delete(want, key)
			}
		}
	}
	if differences := differences(want, got); differences != "" {
		p.t.Errorf("%s: ledger %s\n%s", p.today, what, differences)
	}
}

// ledger returns the true balance of each ledger account. Debits are positive.
func (w *world) ledger(asOf day) amounts {
	t, ledger := w.truth(asOf), amounts{}
	post := func(a account, shop, debit, credit string, cents int64) {
		ledger.add(cents, ledgerKey(a.number, a.currency, debit, shop))
		ledger.add(-cents, ledgerKey(a.number, a.currency, credit, shop))
	}
	for _, l := range t.lines {
		b := l.balance
		post(b.account, b.shop(), expense(l), owedTo(b.account), l.net)
		post(b.account, b.shop(), "tax", owedTo(b.account), l.tax)
	}
	for _, s := range t.settlements {
		b, charged := s.line.balance, expense(s.line)
		if s.credit == nil {
			post(b.account, b.shop(), owedTo(b.account), charged, s.net)
			post(b.account, b.shop(), owedTo(b.account), "tax", s.tax)
			continue
		}
		// A credit lowers the cost that it settles, whatever its own kind and shop.
		ledger.add(s.net, ledgerKey(b.account.number, b.account.currency, expense(s.credit), s.credit.balance.shop()))
		ledger.add(-s.net, ledgerKey(b.account.number, b.account.currency, charged, b.shop()))
		if s.credit.tax == 0 && s.tax != 0 { // The credit includes the tax that it settles.
			taxedShop := b.shop()
			if b.account.tax == taxPerInvoice {
				taxedShop = ""
			}
			ledger.add(s.tax, ledgerKey(b.account.number, b.account.currency, expense(s.credit), s.credit.balance.shop()))
			ledger.add(-s.tax, ledgerKey(b.account.number, b.account.currency, "tax", taxedShop))
		}
		if s.by != nil && s.credit.tax != 0 && s.line.tax != 0 && b.account.tax == taxPerShipment {
			ledger.add(s.tax, ledgerKey(b.account.number, b.account.currency, "tax", ""))
			ledger.add(-s.tax, ledgerKey(b.account.number, b.account.currency, "tax", b.shop()))
		}
	}
	// The lines of an invoice that does not add up are costs as usual. Only the unexplained amount is held.
	for _, o := range t.invoices {
		to := "fees"
		if o.invoice.heldAsWhole() {
			to = "held"
		}
		post(o.invoice.account, "", to, "payable", o.invoice.misstated)
	}
	for _, f := range t.faults {
		to := "held"
		if f.action() == "write-off" {
			to = "write_offs"
		} else if f.held() == 0 {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), to, expense(f.line), f.net)
		if to == "held" {
			post(b.account, b.shop(), to, "tax", f.tax)
		}
	}
	for _, f := range t.awaited {
		// A decision that was made after the refund became overdue also applies to earlier days.
		if f.held() == 0 {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), "receivable", expense(f.line), f.net)
		post(b.account, b.shop(), "receivable", "tax", f.tax)
	}
	for _, b := range t.accrued {
		post(b.account, b.shop(), "freight", "accrued", b.cents)
	}
	for _, p := range w.payments {
		to := "cash"
		if p.difference {
			to = "differences"
		}
		if !p.reversed && p.date <= asOf {
			post(p.invoice.account, "", "payable", to, p.cents)
		}
	}
	return ledger
}

func owedTo(a account) string {
	if a.prepaid {
		return "prepaid"
	}
	return "payable"
}

// expense is the ledger account of a line's kind.
func expense(l *line) string {
	switch {
	case l.kind == "import_tax":
		return "import_tax"
	case isDuty(l.kind):
		return "duty"
	case l.kind == "invoice_level":
		return "fees"
	default:
		return "freight"
	}
}

// ledgerKey keeps shops apart, except in the ledger accounts that belong to a carrier account as a whole.
func ledgerKey(account, currency, ledger, shop string) string {
	if ledger == "payable" || ledger == "prepaid" || ledger == "cash" {
		shop = ""
	}
	return account + " " + currency + " " + ledger + " (" + shop + ")"
}

// ledgerOf adds up journal rows.
func ledgerOf(rows []row) amounts {
	ledger := amounts{}
	for _, r := range rows {
		ledger.add(r.cents("debit")-r.cents("credit"), ledgerKey(r["account"], r["currency"], r["ledger_account"], r["shop"]))
	}
	return ledger
}

// A void label's small difference can be withheld with those of other parcels while its whole charge is due as a refund.
func TestAWithheldDifferenceIsNotAlsoARefundDue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind    string
		actions []string
		want    amounts
	}{
		"withheld":        {want: amounts{"freight": 25_80, "tax": 5_16, "held": 30_00, "receivable": 7_74}},
		"acknowledged":    {"small_differences", []string{"ack"}, amounts{"freight": 45_80, "tax": 9_16, "receivable": 13_74}},
		"written off":     {"small_differences", []string{"dispute", "write-off"}, amounts{"freight": 25_80, "tax": 10_16, "write_offs": 25_00, "receivable": 7_74}},
		"refund given up": {"void_credit_missing", []string{"ack"}, amounts{"freight": 32_25, "tax": 6_45, "held": 30_00}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShipper(1, "GBP")
			numbers := s.buy(5, 6_45, inGB)
			s.bill(0, "freight", 11_45, numbers...)
			s.bill(0, "tax", 2_29, numbers...)
			w := reconcileShippers(t, s)
			testdb.Exec(t, w.pool, `UPDATE labels SET void_state = 'voided', voided_at = $1 WHERE tracking_no = $2`, (march+18).at(12, w.zone), numbers[0])
			w.nightly(march + 18)
			for _, action := range c.actions {
				id := testdb.Value[string](t, w.pool, `SELECT finding_id FROM findings WHERE kind = $1`, c.kind)
				w.reconcile("findings", action, id, "--why=checked")
			}
			w.nightly(march + 19)
			c.want["payable"] = -68_70
			for _, flags := range [][]string{nil, {"--full"}} {
				journal, _ := w.reconcile(append([]string{"journal", "2015-03", "--preview"}, flags...)...)
				got := amounts{}
				for _, r := range parseTable(t, journal, ',') {
					got.add(r.cents("debit")-r.cents("credit"), r["ledger_account"])
				}
				require.Empty(t, differences(c.want, got), flags)
			}
		})
	}
}
