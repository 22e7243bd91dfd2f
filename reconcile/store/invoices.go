package store

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/serial"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Invoice is an invoice, or one day of a feed, as last evaluated. Amounts are in minor units, and
// reflect decisions and payments immediately.
type Invoice struct {
	reconcile.InvoiceKey
	Date invoice.Date
	// StatedCents is nil if the file states no total.
	StatedCents                     *int64
	Lines, LineCents, TransferCents int64
	Foots                           bool
	// PayCents is the approved amount. With HoldCents, it adds up to TotalCents.
	TotalCents, PayCents, HoldCents int64

	// ToPayCents is the remaining balance: PayCents less PaidCents and CreditAppliedCents. Paying a withheld amount
	// does not make it negative.
	PaidCents, CreditAppliedCents, ToPayCents int64
	// RecordedCents is the part of CreditAppliedCents that has no invoice line.
	RecordedCents int64
	// Due is 0 for a prepaid invoice.
	Due     invoice.Date
	Prepaid bool
	// Withdrawn is true if the invoice no longer counts. It is then listed only while it has payments.
	Withdrawn bool

	// id is the row of invoice_totals, as text.
	id       string
	credited int64
}

func (i Invoice) payable() reconcile.Payable {
	return reconcile.Payable{
		InvoiceKey: i.InvoiceKey, Date: i.Date, Prepaid: i.Prepaid, Total: i.TotalCents, Credited: i.credited, Recorded: i.RecordedCents, Paid: i.PaidCents,
		Held: i.HoldCents, CreditApplied: i.CreditAppliedCents,
	}
}

// After returns the invoice's balance after a further payment and further applied credit. Both may be negative.
func (i Invoice) After(paid, credit int64) Invoice {
	i.PaidCents, i.CreditAppliedCents = i.PaidCents+paid, i.CreditAppliedCents+credit
	i.ToPayCents = i.payable().Owed()
	return i
}

// PaidHoldCents returns how much of the withheld amount has been paid. It explains a balance that exceeds the approved amount less
// payments and credit.
func (i Invoice) PaidHoldCents() int64 {
	return i.ToPayCents - (i.PayCents - i.PaidCents - i.CreditAppliedCents)
}

// UnpaidCents returns the remaining balance including the withheld amount, which is what the carrier still asks for.
func (i Invoice) UnpaidCents() int64 { return i.TotalCents - i.PaidCents - i.CreditAppliedCents }

// InvoiceFilter selects invoices. Empty fields match everything.
type InvoiceFilter struct {
	Carrier, Account, InvoiceNo string
	// From and To are the first and last invoice date.
	From, To invoice.Date
	// Open selects the invoices that have a remaining balance or a hold.
	Open bool
	Paging
}

// InvoiceTotal sums the invoices of one currency, in minor units.
type InvoiceTotal struct {
	Currency string
	Invoices int64
	// PayCents + HoldCents is TotalCents. PaidCents includes prepaid postage.
	TotalCents, PayCents, HoldCents, PaidCents, ToPayCents, CreditAppliedCents int64
}

// PaidHoldCents is the sum of [Invoice.PaidHoldCents].
func (t InvoiceTotal) PaidHoldCents() int64 {
	return t.ToPayCents - (t.PayCents - t.PaidCents - t.CreditAppliedCents)
}

// invoiceRow is a row of invoiceQuery. Its HoldCents is only the sum that findings hold from the invoice's lines.
type invoiceRow struct {
	Invoice
	InvoiceID     string
	CreditedCents int64
	HoldsAll      bool
	Refunds       *reconcile.FixedOffsets
}

// invoiceQuery reads the invoices of accounts, with their holds and payments. An invoice whose file
// or version has changed since its evaluation is held in full. A credited amount stays held until its credit has been evaluated.
const invoiceQuery = `
	WITH holds AS (
	SELECT carrier, reconcile_key(account) AS account_key, reconcile_key(invoice_no) AS invoice_key, currency,
		coalesce(sum(hold_cents) FILTER (WHERE hold_cents < $3), 0) AS cents, bool_or(hold_cents = $3) AS everything
	FROM findings f
	WHERE $1 IN ('', carrier) AND hold_cents > 0 AND state <> 'cleared' AND NOT (dormant AND state = 'acknowledged')
		AND (state IN ('new', 'open', 'disputed') OR state = 'credited' AND hold_cents < $3 OR kind = 'invoice_changed' AND EXISTS (
			SELECT FROM invoice_contents c WHERE c.carrier = f.carrier AND c.digest = f.content AND c.accepted
		))
	GROUP BY 1, 2, 3, 4
	), payments AS (
	SELECT carrier, reconcile_key(account) AS account_key, reconcile_key(invoice_no) AS invoice_key, currency,
		min(account) AS account, min(invoice_no) AS invoice_no, min(paid_on) AS day, sum(cents) AS cents
	FROM invoice_payments WHERE $1 IN ('', carrier) GROUP BY 1, 2, 3, 4 HAVING sum(cents) <> 0
	), withdrawn AS (
	SELECT invoice_id FROM invoices JOIN invoice_files USING (file_id) WHERE sha256 IN ` + record.Withdrawn + `
	), totals AS (
	SELECT *, reconcile_key(account) AS account_key, reconcile_key(invoice_no) AS invoice_key
	FROM invoice_totals WHERE $1 IN ('', carrier)
	)
	SELECT coalesce(i.invoice_id::text, '') AS invoice_id, carrier, coalesce(i.account, p.account) AS account,
		coalesce(i.invoice_no, p.invoice_no) AS invoice_no, currency,
		coalesce(coalesce(i.invoice_date, p.day) - date '1970-01-01', 0) AS date, coalesce(i.due_date - date '1970-01-01', 0) AS due,
		i.stated_cents, coalesce(i.lines, 0) AS lines, coalesce(i.cents, 0) AS line_cents,
		coalesce(i.transfer_cents, 0) AS transfer_cents, i.foots IS NOT FALSE AS foots, i.prepaid IS TRUE AS prepaid,
		coalesce(i.credited_cents, 0) AS credited_cents, coalesce(i.recorded_cents, 0) AS recorded_cents,
		coalesce(p.cents, 0) AS paid_cents, coalesce(h.cents, 0) AS hold_cents, i.detail -> 'refunds' AS refunds,
		h.everything IS TRUE OR coalesce(i.invoice_id, 0) IN (TABLE withdrawn) AS holds_all
	FROM totals i
	FULL JOIN payments p USING (carrier, account_key, invoice_key, currency)
	LEFT JOIN holds h USING (carrier, account_key, invoice_key, currency)
	WHERE reconcile_key($2) IN ('', account_key)`

// AllInvoices returns the invoices that match, newest first, ignoring the paging.
func (s *Store) AllInvoices(ctx context.Context, f InvoiceFilter) ([]Invoice, error) {
	all, _, err := s.settledInvoices(ctx, f)
	return all, err
}

// settlement is the invoices of some accounts, with the offsets between them.
type settlement struct {
	payables []*reconcile.Payable
	offsets  []reconcile.Offset
}

// settledInvoices also returns the settlement of the filter's accounts.
func (s *Store) settledInvoices(ctx context.Context, f InvoiceFilter) ([]Invoice, settlement, error) {
	if err := checkText(f.Carrier, f.Account, f.InvoiceNo); err != nil {
		return nil, settlement{}, err
	}
	rows, _ := s.db.Query(ctx, record.FixedOffsets, f.Carrier)
	fixed, err := record.ScanFixedOffsets(rows)
	if err != nil {
		return nil, settlement{}, err
	}
	// Credits apply across an account, so the other filters come afterwards.
	var payables []*reconcile.Payable
	rows, _ = s.db.Query(ctx, invoiceQuery, f.Carrier, f.Account, int64(reconcile.HoldAll))
	all, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Invoice, error) {
		r, err := pgx.RowToStructByNameLax[invoiceRow](row)
		i := r.Invoice
		i.TotalCents, i.credited = *cmp.Or(i.StatedCents, &i.LineCents), r.CreditedCents
		i.Withdrawn, i.id = r.InvoiceID == "", cmp.Or(r.InvoiceID, i.ID())
		p := i.payable()
		p.Held, p.Fixed, p.Refunds = reconcile.Hold{Cents: r.HoldCents, All: r.HoldsAll}.Of(p), fixed, r.Refunds
		payables = append(payables, &p)
		return i, err
	})
	if err != nil {
		return nil, settlement{}, err
	}
	offsets := reconcile.SettlePayables(payables)
	for n, p := range payables {
		i := &all[n]
		i.PayCents, i.HoldCents, i.PaidCents, i.CreditAppliedCents, i.ToPayCents = p.Approved(), p.Held, p.Paid, p.CreditApplied, p.Owed()
	}
	slices.SortFunc(all, func(a, b Invoice) int { return cmp.Or(cmp.Compare(b.Date, a.Date), serial.Compare(b.id, a.id)) })
	return slices.DeleteFunc(all, func(i Invoice) bool { return !f.matches(i) }), settlement{payables, offsets}, nil
}

func (f InvoiceFilter) matches(i Invoice) bool {
	return (f.InvoiceNo == "" || invoice.Canonical(f.InvoiceNo) == invoice.Canonical(i.InvoiceNo)) &&
		i.Date >= f.From && i.Date <= cmp.Or(f.To, i.Date) && (!f.Open || i.ToPayCents != 0 || i.HoldCents != 0)
}

// Invoices returns one page of invoices, newest first, and the totals of all pages, by currency.
func (s *Store) Invoices(ctx context.Context, f InvoiceFilter) (Page[Invoice], []InvoiceTotal, error) {
	after, err := f.after("invoices")
	if err != nil {
		return Page[Invoice]{}, nil, err
	}
	all, err := s.AllInvoices(ctx, f)
	byCurrency := make(map[string]InvoiceTotal)
	for _, i := range all {
		t := byCurrency[i.Currency]
		byCurrency[i.Currency] = InvoiceTotal{
			Currency: i.Currency, Invoices: t.Invoices + 1, TotalCents: t.TotalCents + i.TotalCents, PayCents: t.PayCents + i.PayCents,
			HoldCents: t.HoldCents + i.HoldCents, PaidCents: t.PaidCents + i.PaidCents, ToPayCents: t.ToPayCents + i.ToPayCents,
			CreditAppliedCents: t.CreditAppliedCents + i.CreditAppliedCents,
		}
	}
	totals := slices.SortedFunc(maps.Values(byCurrency), func(a, b InvoiceTotal) int { return cmp.Compare(a.Currency, b.Currency) })
	rest := slices.DeleteFunc(all, func(i Invoice) bool {
		return after.id != "" && cmp.Or(cmp.Compare(int64(i.Date), after.key), serial.Compare(i.id, after.id)) >= 0
	})
	return pageOf(rest, f.Paging, func(i Invoice) cursor { return cursor{"invoices", int64(i.Date), i.id} }), totals, err
}

// Invoice returns the invoice with the given [reconcile.InvoiceKey.ID].
func (s *Store) Invoice(ctx context.Context, id string) (Invoice, error) {
	all, err := s.AllInvoices(ctx, InvoiceFilter{})
	if i := slices.IndexFunc(all, func(i Invoice) bool { return i.ID() == id }); i >= 0 {
		return all[i], nil
	}
	return Invoice{}, cmp.Or(err, NotFound("invoice"))
}

// InvoiceCredits returns the credit that an invoice gives to other invoices or gets from them. The applied offsets make up
// [Invoice.CreditAppliedCents], apart from [Invoice.RecordedCents]. An unapplied offset is a credit on From that settles charges
// of To, but is not deducted from To, usually because it has lowered the total of From.
func (s *Store) InvoiceCredits(ctx context.Context, i Invoice) (applied, unapplied []reconcile.Offset, err error) {
	_, account, err := s.settledInvoices(ctx, InvoiceFilter{Carrier: i.Carrier, Account: i.Account})
	byID := make(map[string]*reconcile.Payable)
	for _, p := range account.payables {
		byID[p.ID()] = p
	}
	own := byID[i.ID()]
	applied = slices.DeleteFunc(account.offsets, func(o reconcile.Offset) bool { return o.From != own && o.To != own })
	for _, from := range account.payables {
		for _, refund := range *cmp.Or(from.Refunds, new(reconcile.FixedOffsets)) {
			to := byID[refund.To]
			if n := slices.IndexFunc(applied, func(o reconcile.Offset) bool { return o.From == from && o.To == to }); n >= 0 {
				refund.Cents -= applied[n].Cents
			}
			if to != nil && (from == own) != (to == own) && refund.Cents > 0 {
				unapplied = append(unapplied, reconcile.Offset{From: from, To: to, Cents: refund.Cents})
			}
		}
	}
	return applied, unapplied, err
}
