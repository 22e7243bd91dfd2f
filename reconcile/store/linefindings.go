package store

import (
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
	// Findings are those that name this line. A finding may cover further lines of the same shipment.
	Findings []reconcile.Finding
	// PartOf is the overcharge of the line's shipment, if the line is part of the price and the finding names another line.
	PartOf *reconcile.Finding

	// isCopy is true if the page has an identical line in an earlier row.
	isCopy bool
}

// CanDispute reports whether a part of the line is left for a person to dispute. Tax is disputed with its charge, and a charge
// that is withheld in full through its finding. A dispute cannot name a copy of a line, because both have one number.
func (l MarkedLine) CanDispute() bool {
	if l.Cents <= 0 || l.Kind == invoice.Transfer || l.Kind == invoice.Tax || l.isCopy {
		return false
	}
	return !slices.ContainsFunc(l.Findings, func(f reconcile.Finding) bool {
		claimed := f.Difference.Cents
		if f.Expected.Cents == 0 {
			claimed += f.Credited
		}
		return (f.Held() > 0 || f.DisputeStatus() == reconcile.FullyCredited) && claimed >= l.Cents
	})
}

// MarkLines adds findings to a page of an invoice's lines. It includes findings that are decided or credited, but
// not those that have cleared for another reason or that concern the whole invoice.
func (s *Store) MarkLines(ctx context.Context, i Invoice, lines []Line) ([]MarkedLine, error) {
	marked := make([]MarkedLine, len(lines))
	var sourceRows []int
	var numbers []string
	seen := make(map[Line]bool)
	for n, l := range lines {
		marked[n].Line, sourceRows, numbers = l, append(sourceRows, l.Row), append(numbers, l.TrackingNo)
		l.File, l.Row = "", 0
		marked[n].isCopy, seen[l] = seen[l], true
	}
	rows, _ := s.db.Query(ctx, `
		SELECT `+record.Columns+` FROM findings
		WHERE carrier = $1 AND reconcile_key(invoice_no) = reconcile_key($2) AND reconcile_key(account) = reconcile_key($3)
			AND currency = $4 AND (hold_cents > 0 OR settled) AND hold_cents < $5 AND (state <> 'cleared' OR credited_cents > 0)
			AND (source_row = ANY ($6) OR tracking_no <> '' AND tracking_no = ANY ($7))
		ORDER BY hold_cents DESC, finding_id`, i.Carrier, i.InvoiceNo, i.Account, i.Currency, int64(reconcile.HoldAll), sourceRows, numbers)
	findings, err := pgx.CollectRows(rows, record.Scan)
	for _, f := range findings {
		named := namedLine(f, lines)
		for n, l := range lines {
			if n == named {
				marked[n].Findings = append(marked[n].Findings, f)
			} else if f.Kind == reconcile.OverBilled && f.DisputeStatus() != reconcile.FullyCredited && l.Kind.InPrice() && l.sameParcel(f) {
				marked[n].PartOf = &f
			}
		}
	}
	return marked, err
}

func (l Line) sameParcel(f reconcile.Finding) bool {
	return l.TrackingNo != "" && l.TrackingNo == f.TrackingNo
}

// namedLine returns the index of the line that stands for a finding, or -1. A finding stores the row of its first
// line, and the number and text of its largest. That is the better one to mark, and is never above the first.
func namedLine(f reconcile.Finding, lines []Line) int {
	first := func(l Line) bool { return l.File == f.Source.File && l.Row == f.Source.Row }
	largest := func(l Line) bool {
		above := l.File == f.Source.File && l.Row < f.Source.Row
		return l.LineNo == f.LineNo && l.Text == f.Text && (first(l) || l.sameParcel(f) && !above)
	}
	if at := slices.IndexFunc(lines, largest); at >= 0 {
		return at
	}
	return slices.IndexFunc(lines, first)
}
