package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// MarkedLine is an invoice line with the findings that question it.
type MarkedLine struct {
	Line
	Marks []Mark
	// PartOf is the overcharge of the line's shipment, if the line is part of the price and does not explain that overcharge.
	PartOf *reconcile.Finding
	// CanDispute is true if a person can dispute a part of the line, or change the claim that it has.
	CanDispute bool
}

// Mark is what a finding questions of one line. Amounts are in minor units.
type Mark struct {
	reconcile.Finding
	// Cents is the amount that credits have not settled. TaxCents is the finding's tax, if no tax line shows it.
	Cents, TaxCents int64

	// whole is true if the finding questions all of the line, whatever has been decided or credited since.
	whole bool
}

// HasClaim reports whether a person has disputed the line itself.
func (l MarkedLine) HasClaim() bool {
	return slices.ContainsFunc(l.Marks, func(m Mark) bool { return m.Kind == reconcile.DisputedCharge })
}

// markedPage is a page of an invoice's lines.
type markedPage []MarkedLine

// MarkLines adds findings to a page of an invoice's lines. It includes findings that are decided or credited, but
// not those that have cleared for another reason or that concern the whole invoice.
func (s *Store) MarkLines(ctx context.Context, i Invoice, lines []Line) ([]MarkedLine, error) {
	page := make(markedPage, len(lines))
	var sourceRows []int
	var numbers []string
	for n, l := range lines {
		page[n].Line, sourceRows, numbers = l, append(sourceRows, l.Row), append(numbers, l.TrackingNo)
	}
	// OFFSET 0 makes the planner use the index of invoice numbers, even with stale statistics.
	rows, _ := s.db.Query(ctx, `
		SELECT `+record.Columns+` FROM (SELECT * FROM findings WHERE reconcile_key(invoice_no) = reconcile_key($2) OFFSET 0) AS findings
		WHERE carrier = $1 AND reconcile_key(account) = reconcile_key($3) AND currency = $4
			AND (hold_cents > 0 OR settled OR kind = 'void_credit_missing') AND hold_cents < $5 AND (state <> 'cleared' OR credited_cents > 0)
			AND (source_row = ANY ($6) OR tracking_no <> '' AND tracking_no = ANY ($7) OR kind IN ('small_differences', 'unverified_charges')
				OR EXISTS (SELECT FROM jsonb_to_recordset(parts) AS p ("row" integer) WHERE p."row" = ANY ($6)))
		ORDER BY hold_cents DESC, finding_id`, i.Carrier, i.InvoiceNo, i.Account, i.Currency, int64(reconcile.HoldAll), sourceRows, numbers)
	findings, err := pgx.CollectRows(rows, record.Scan)
	for _, f := range findings {
		if f.Kind.OfManyParcels() {
			err = cmp.Or(err, s.eachParcel(ctx, f, numbers, 0, func(p Parcel) error {
				page.markParcel(f, p)
				return nil
			}))
		} else {
			page.mark(f)
		}
	}
	refunded, refundedErr := s.refundedParcels(ctx, i, numbers)
	for n, l := range page {
		page[n].CanDispute = !slices.Contains(refunded, l.TrackingNo) && page.hasApprovedAmount(n, findings)
	}
	return page, cmp.Or(err, refundedErr)
}

// refundedParcels returns the tracking numbers whose credits, on any invoice, equal or exceed their charges. A charge that was
// refunded before its first evaluation has no finding that would show this.
func (s *Store) refundedParcels(ctx context.Context, i Invoice, numbers []string) ([]string, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT number FROM (SELECT DISTINCT unnest($1::text[])) AS page (number)
		WHERE number <> '' AND 0 >= (
			SELECT sum(l.cents) FROM invoice_lines l JOIN invoice_totals t USING (invoice_id)
			WHERE reconcile_key(coalesce(nullif(l.tracking_no, ''), nullif(l.master_no, ''), l.carrier_label_id)) COLLATE "C" = reconcile_key(number)
				AND (t.carrier, t.currency) = ($2, $3) AND NOT l.informative
		)`, numbers, i.Carrier, i.Currency)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// mark marks each line of a finding, and its tax line.
func (page markedPage) mark(f reconcile.Finding) {
	tax := f.Tax
	if at := slices.IndexFunc(page, func(l MarkedLine) bool { return l.Kind == invoice.Tax && l.Cents >= tax && l.sameParcel(f) }); at >= 0 && tax > 0 {
		page[at].Marks, tax = append(page[at].Marks, Mark{Finding: f, Cents: tax}), 0
	}
	// A charge whose refund is merely awaited is paid for now, and can be disputed like that of a live label.
	isAwaited := f.Severity == reconcile.Info && (f.State == reconcile.New || f.State == reconcile.Open)
	add := func(at int, open, questioned int64) {
		if at >= 0 && questioned > 0 {
			whole := (f.Expected.Cents == 0 || questioned >= page[at].Cents) && !isAwaited
			page[at].Marks, tax = append(page[at].Marks, Mark{f, open, tax, whole}), 0
		}
	}
	if parts := *cmp.Or(f.Parts, new(reconcile.Parts)); len(parts) > 0 && parts[0].Row != 0 {
		for _, p := range parts {
			add(slices.IndexFunc(page, func(l MarkedLine) bool {
				return l.File == p.File && l.Row == p.Row && l.LineNo == p.LineNo && (l.Text == "" || l.Text == p.Text)
			}), p.Open(), p.Cents)
		}
	} else {
		open := max(f.Outstanding()-f.Tax, 0)
		add(page.namedLine(f), open, max(open, f.Difference.Cents, 1))
	}
	for n, l := range page {
		if f.Kind == reconcile.OverBilled && f.DisputeStatus() != reconcile.FullyCredited && l.inPriceOf(f) && !l.isMarkedBy(f) {
			page[n].PartOf = &f
		}
	}
}

// markParcel marks a parcel's share of a finding about many. The share names no line, so the mark goes on the likeliest of the
// parcel's charges: one of the share's amount, one of its cause's kind, or the first. An account's charges need that amount.
func (page markedPage) markParcel(f reconcile.Finding, p Parcel) {
	kind, parts := invoice.Kind(p.Cause), *cmp.Or(f.Parts, new(reconcile.Parts))
	if at := slices.IndexFunc(parts, func(part reconcile.Part) bool { return part.Cause == string(p.Cause) }); at >= 0 && p.Cause.Unquoted() {
		kind = parts[at].Kind
	}
	for _, isLikely := range []func(MarkedLine) bool{
		func(l MarkedLine) bool { return l.Cents == p.DifferenceCents && !l.isMarkedBy(f) },
		func(l MarkedLine) bool { return l.TrackingNo != "" && l.Kind == kind },
		func(l MarkedLine) bool { return l.TrackingNo != "" },
	} {
		if at := slices.IndexFunc(page, func(l MarkedLine) bool { return l.TrackingNo == p.TrackingNo && l.Cents > 0 && isLikely(l) }); at >= 0 {
			page[at].Marks = append(page[at].Marks, Mark{Finding: f, Cents: p.DifferenceCents - p.CreditedCents})
			return
		}
	}
}

// hasApprovedAmount reports whether the rules approve a part of a line that a dispute could claim. Tax is disputed with its charge,
// and a questioned charge through its finding. A dispute cannot name a copy of a line, because both have one number.
func (page markedPage) hasApprovedAmount(n int, findings []reconcile.Finding) bool {
	l := page[n]
	isOriginal := func(o MarkedLine) bool {
		o.File, o.Row = l.File, l.Row
		return o.Line == l.Line
	}
	isUsedUp := func(m Mark) bool {
		return m.whole && (m.Kind != reconcile.DisputedCharge || m.DisputeStatus() == reconcile.FullyCredited)
	}
	if l.Cents <= 0 || l.Kind == invoice.Transfer || l.Kind == invoice.Tax || slices.ContainsFunc(page[:n], isOriginal) || slices.ContainsFunc(l.Marks, isUsedUp) {
		return false
	}
	// All lines of an overbilled price share its quote, which claims on the other lines may have taken.
	at := slices.IndexFunc(findings, func(f reconcile.Finding) bool { return f.Kind == reconcile.OverBilled && l.inPriceOf(f) })
	if at < 0 || l.HasClaim() {
		return true
	}
	left := findings[at].Expected.Cents
	for _, o := range page {
		for _, m := range o.Marks {
			if m.Kind == reconcile.DisputedCharge && o.inPriceOf(findings[at]) {
				left -= m.BilledBeforeCredits() - m.Expected.Cents
			}
		}
	}
	return left > 0
}

func (l MarkedLine) isMarkedBy(f reconcile.Finding) bool {
	return slices.ContainsFunc(l.Marks, func(m Mark) bool { return m.ID == f.ID })
}

func (l Line) sameParcel(f reconcile.Finding) bool {
	return l.TrackingNo != "" && l.TrackingNo == f.TrackingNo
}

func (l Line) inPriceOf(f reconcile.Finding) bool { return l.Kind.InPrice() && l.sameParcel(f) }

// namedLine returns the index of the line that stands for a finding, or -1. A finding stores the row of its first
// line, and the number and text of its largest. That is the better one to mark, and is never above the first.
func (page markedPage) namedLine(f reconcile.Finding) int {
	first := func(l MarkedLine) bool { return l.File == f.Source.File && l.Row == f.Source.Row }
	largest := func(l MarkedLine) bool {
		above := l.File == f.Source.File && l.Row < f.Source.Row
		return l.LineNo == f.LineNo && l.Text == f.Text && (first(l) || l.sameParcel(f) && !above)
	}
	if at := slices.IndexFunc(page, largest); at >= 0 {
		return at
	}
	return slices.IndexFunc(page, first)
}
