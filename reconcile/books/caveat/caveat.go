// Package caveat says how far the amounts to pay can be relied on. Reports, commands, the console and the API all use it, so
// that they carry the same warnings. It reads no database.
package caveat

import (
	"cmp"
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// The codes of the warnings.
const (
	// UnallocatedCredits means that a credit may be for a charge which is still withheld, or whose credit has been recorded
	// without a line. Until it is allocated, such a credit lowers the amount to pay twice.
	UnallocatedCredits = "unallocated_credits" //nolint:gosec // G101: these are not credentials.
	// MarkedAsPaid means that an invoice has a balance although an earlier release marked it as paid.
	MarkedAsPaid = "marked_as_paid"
	// UnreadRows means that an invoice states no total, and lacks rows that could not be read. An invoice that states a total
	// needs no warning, because it is withheld if its lines do not add up.
	UnreadRows = "unread_rows"
)

// Warning describes something that may make figures wrong.
type Warning struct {
	// Code names the check, and never changes.
	Code string `json:"code"`
	// Problem says what was found, and Advice says what to do about it. Both are whole sentences.
	Problem string `json:"problem"`
	Advice  string `json:"advice"`
}

// Credit is the unallocated part of a credit, in minor units.
type Credit struct {
	reconcile.InvoiceKey
	Date  invoice.Date
	Cents int64
}

// Facts is what caveats depend on, besides the invoices' balances.
type Facts struct {
	Credits []Credit
	// Opening has the canonical keys of the invoices that an earlier release marked as paid.
	Opening map[reconcile.InvoiceKey]bool
	// Unread counts the rows that each invoice may have lost, by canonical key.
	Unread map[reconcile.InvoiceKey]int64
	// Name returns the current name of an account. It is optional.
	Name func(id string) string
	// MootClaims counts the claims to withdraw that have changed since the previous report.
	MootClaims int64
}

// List is the reasons to doubt some amounts to pay.
type List []item

type item struct {
	reconcile.InvoiceKey
	code, name string
	// size is an amount in minor units, or a number of unread rows.
	size int64
	// printedNo is the invoice's number as it is printed.
	printedNo string
}

// Find returns the caveats about invoices whose credits have been applied.
func (f Facts) Find(invoices []*reconcile.Payable) (list List) {
	add := func(code string, key reconcile.InvoiceKey, size int64) {
		name := key.Carrier
		if f.Name != nil {
			name = f.Name(name)
		}
		list = append(list, item{key.Canonical(), code, name, size, key.InvoiceNo})
	}
	for _, c := range f.Credits {
		if c.Cents > 0 && slices.ContainsFunc(invoices, func(p *reconcile.Payable) bool {
			return !p.Prepaid && (p.Held > 0 || p.Recorded > 0) && p.Date <= c.Date && sameAccount(c.InvoiceKey, p.InvoiceKey)
		}) {
			add(UnallocatedCredits, c.InvoiceKey, c.Cents)
		}
	}
	for _, p := range invoices {
		if p.Owed() > 0 && f.Opening[p.Canonical()] {
			add(MarkedAsPaid, p.InvoiceKey, p.Owed())
		}
		if rows := f.Unread[p.Canonical()]; rows > 0 {
			add(UnreadRows, p.InvoiceKey, rows)
		}
	}
	slices.SortFunc(list, item.compare)
	return list
}

func (i item) compare(o item) int {
	return cmp.Or(cmp.Compare(o.code, i.code), cmp.Compare(i.name, o.name), cmp.Compare(i.Currency, o.Currency))
}

func sameAccount(a, b reconcile.InvoiceKey) bool {
	return a.Carrier == b.Carrier && a.Currency == b.Currency && reconcile.SameAccount(a.Account, b.Account)
}

// For returns the caveats that affect one invoice.
func (l List) For(key reconcile.InvoiceKey, prepaid bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(i item) bool {
		if i.code == UnallocatedCredits {
			return prepaid || !sameAccount(i.InvoiceKey, key)
		}
		return i.InvoiceKey != key.Canonical()
	})
}

// Codes returns each code of the list once.
func (l List) Codes() (codes []string) {
	for _, i := range l {
		codes = append(codes, i.code)
	}
	return slices.Compact(codes)
}

// Warnings returns one warning for each code, account and currency.
func (l List) Warnings() (warnings []Warning) {
	var count int
	var size int64
	for n, i := range l {
		count, size = count+1, size+i.size
		if n+1 == len(l) || i.compare(l[n+1]) != 0 {
			warnings, count, size = append(warnings, i.warning(count, size)), 0, 0
		}
	}
	return warnings
}

func (i item) warning(count int, size int64) Warning {
	if i.code == UnreadRows {
		return i.unreadRows(count, size)
	}
	amount, plural := carrier.Money{Cents: size, Currency: i.Currency}.Decimal()+" "+i.Currency, "s"
	if count == 1 {
		plural = ""
	}
	if i.code == MarkedAsPaid {
		return Warning{
			Code: i.code,
			Problem: fmt.Sprintf("The amount to pay may be up to %s too high, because it includes %d invoice%s of the account %s that an earlier release marked as paid.",
				amount, count, plural, i.name),
			Advice: "If you paid in full, repeat `waybill reconcile payments opening`. Otherwise pay the rest and record that payment.",
		}
	}
	return Warning{
		Code:    i.code,
		Problem: fmt.Sprintf("The amount to pay may be up to %s too low, because the account %s has %d unallocated credit%s.", amount, i.name, count, plural),
		Advice:  "Allocate each credit to the findings that it refunds, or keep it as a rebate. Then check the amount again.",
	}
}

func (i item) unreadRows(invoices int, rows int64) Warning {
	what, of := "1 row", "invoice "+i.printedNo
	if rows > 1 {
		what = fmt.Sprint(rows, " rows")
	}
	if invoices > 1 {
		what, of = "rows", fmt.Sprint(invoices, " invoices") // A row that names no invoice counts for several.
	}
	return Warning{
		Code:    i.code,
		Problem: fmt.Sprintf("The amount to pay may be wrong, because %s of %s of the account %s could not be read.", what, of, i.name),
		Advice:  "Withdraw the file and import a corrected one. If the rows are not charges, acknowledge their findings instead.",
	}
}
