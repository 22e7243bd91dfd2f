package books

import (
	"fmt"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/reconcile/books/ledger"
)

// maxVoucherLines keeps a voucher small enough to open and edit in an accounting program.
const maxVoucherLines = 999

// voucher is what an accounting program calls one journal entry: balanced lines with one date and one currency.
type voucher struct {
	// number has at most 21 characters, which is the limit in QuickBooks.
	number string
	voucherKey
	lines []voucherLine
}

type voucherKey struct {
	title, currency string
	date            invoice.Date
}

// voucherLine is a debit if cents is positive.
type voucherLine struct {
	code, description string
	// supplier is set on payable lines only.
	supplier string
	cents    int64
}

// vouchers groups the entries by period and carrier, and by document if they have one. One transfer that
// pays several invoices becomes one voucher with one cash line, which matches the bank statement.
func (j Journal) vouchers(suppliers map[string]string, maxLines int) (all []*voucher) {
	open := make(map[voucherKey]*voucher)
	for _, e := range j.Entries {
		key := voucherKey{j.voucherTitle(e), e.Currency, j.postingDate(e)}
		if open[key] == nil || len(open[key].lines)+2 > maxLines {
			open[key] = &voucher{voucherKey: key}
			all = append(all, open[key])
		}
		open[key].add(e.line(e.Debit, e.DebitCode, e.Cents, suppliers))
		open[key].add(e.line(e.Credit, e.CreditCode, -e.Cents, suppliers))
	}
	for _, v := range all {
		v.lines = slices.DeleteFunc(v.lines, func(l voucherLine) bool { return l.cents == 0 })
	}
	all = slices.DeleteFunc(all, func(v *voucher) bool { return len(v.lines) == 0 })
	prefix := "WB-" + j.Month.String()
	if j.Closed != nil && j.Closed.Revision > 1 {
		// The program may still have the vouchers of the earlier close.
		prefix += fmt.Sprint("-R", j.Closed.Revision)
	}
	for i, v := range all {
		v.number = fmt.Sprint(prefix, "-", i+1)
	}
	return all
}

func (j Journal) voucherTitle(e Entry) string {
	title := e.Carrier + " " + j.Month.String()
	switch {
	case e.Reference != "":
		title = fmt.Sprintf("%s payment %s of %s", e.Carrier, e.Reference, e.Date)
	case e.InvoiceNo != "":
		title = fmt.Sprintf("%s invoice %s of %s", e.Carrier, e.InvoiceNo, e.Date)
	}
	if e.Period != Current {
		title += " (" + string(e.Period) + ")"
	}
	return title
}

// line describes one side of the entry. Lines with the same code and description are added up, so a description
// leaves out whatever should not divide that ledger account: the shop of a payable, and the invoice of a transfer.
func (e Entry) line(a ledger.Account, code string, cents int64, suppliers map[string]string) voucherLine {
	l := voucherLine{code: code, cents: cents}
	words := []string{strings.ReplaceAll(string(e.Type), "_", " "), e.Carrier}
	add := func(applies bool, label, value string) {
		if applies && value != "" {
			words = append(words, label+" "+value)
		}
	}
	add(a != ledger.Cash, "account", e.Account)
	add(a != ledger.Cash, "invoice", e.InvoiceNo)
	add(true, "reference", e.Reference)
	add(e.Reference != "", "paid on", e.Date.String())
	add(a != ledger.Cash && a != ledger.Payable && a != ledger.Prepaid, "shop", e.Shop)
	if l.description = strings.Join(words, ", "); a == ledger.Payable {
		l.supplier = suppliers[e.Carrier]
	}
	return l
}

func (v *voucher) add(l voucherLine) {
	at := slices.IndexFunc(v.lines, func(o voucherLine) bool {
		return o.code == l.code && o.description == l.description && o.supplier == l.supplier
	})
	if at < 0 {
		v.lines = append(v.lines, l)
	} else {
		v.lines[at].cents += l.cents
	}
}
