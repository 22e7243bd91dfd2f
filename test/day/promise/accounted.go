package promise

import "waybill/test/day/record"

// accountedFor compares the reports with the ledgers, not with the invoices, which contain errors.
func accountedFor(d *record.Day, r *Result) {
	var total record.Books
	for _, a := range d.Accounts {
		r.Examined += len(a.Ledger)
		b := a.Books
		total = record.Books{Approved: total.Approved + b.Approved, Held: total.Held + b.Held, Accrued: total.Accrued + b.Accrued}
		if b.Approved+b.Accrued != a.Net() {
			r.violate("%s: approved %s plus accrued %s is not the ledger's %s", a.Name, record.Money(b.Approved), record.Money(b.Accrued), record.Money(a.Net()))
		}
	}
	r.figure("approved %s, accrued %s, held %s", record.Money(total.Approved), record.Money(total.Accrued), record.Money(total.Held))
}
