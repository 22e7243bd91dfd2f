package evaluate

import (
	"cmp"
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

const activeStates = `('new', 'open', 'acknowledged', 'disputed', 'credited')`

// isExamined is true of a finding that the evaluation would find if it still applied.
const isExamined = `finding_id IN (SELECT finding_id FROM scope_findings)`

// examinedFirst has each examined finding as it was when its group was read. A later decision is left to the next evaluation,
// because the rules have not applied it.
const examinedFirst = `(
	TABLE scope_findings
	UNION ALL
	SELECT * FROM findings f WHERE NOT EXISTS (SELECT FROM scope_findings s WHERE s.finding_id = f.finding_id OFFSET 0)
)`

// tracker gives findings their stored state, in batches, and stages them for saving.
type tracker struct {
	tx pgx.Tx
	// source is the relation that has the findings' stored state.
	source string
	asOf   invoice.Date
	emit   func(reconcile.Finding) error
	// carrier is the account whose findings are reported. Those about its partners' inputs only set unreliable and unread.
	carrier string
	// stateless leaves findings without a state.
	stateless bool
	// undecidable lists findings about this run's failed inputs, which no decision may hide.
	undecidable []string

	batch []reconcile.Finding
	// unreliable holds the invoices with an undecided input finding.
	unreliable map[reconcile.InvoiceKey]bool
	// unread is true if an undecided finding is about content that was not evaluated.
	unread bool
}

func (t *tracker) add(ctx context.Context, f reconcile.Finding) error {
	if t.batch = append(t.batch, f); len(t.batch) < batchRows {
		return nil
	}
	return t.flush(ctx)
}

func (t *tracker) flush(ctx context.Context) error {
	stored, err := t.stored(ctx)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, f := range t.batch {
		f.Provisional = t.unreliable[f.InvoiceKey()]
		if f.Tracked() && !t.stateless {
			f = t.withState(f, stored[f.ID])
		}
		if f.Kind.Distrusts() && !f.State.Decided() {
			t.unreliable[f.InvoiceKey()] = f.InvoiceNo != ""
			t.unread = t.unread || f.Kind != reconcile.InvoiceNotFooting
		}
		t.unread = t.unread || f.Kind == reconcile.InvoiceOutsidePeriod && !f.State.Decided()
		if f.Carrier != t.carrier {
			continue
		}
		if f.Tracked() && !t.stateless {
			rows = append(rows, record.Values(f))
		}
		if err := t.emit(f); err != nil {
			return err
		}
	}
	t.batch = t.batch[:0]
	return copyRows(ctx, t.tx, "staged_findings", record.Columns, rows)
}

func (t *tracker) stored(ctx context.Context) (map[string]record.Stored, error) {
	var ids []string
	for _, f := range t.batch {
		if f.Tracked() {
			ids = append(ids, f.ID)
		}
	}
	return storedFindings(ctx, t.tx, t.source, ids)
}

func storedFindings(ctx context.Context, tx pgx.Tx, source string, ids []string) (map[string]record.Stored, error) {
	if len(ids) == 0 { // A cached plan may scan the table even for no ids.
		return map[string]record.Stored{}, nil
	}
	rows, _ := tx.Query(ctx, `SELECT `+record.StoredColumns+` FROM `+source+` AS f WHERE finding_id = ANY ($1)`, ids)
	found, err := pgx.CollectRows(rows, record.ScanStored)
	byID := make(map[string]record.Stored, len(found))
	for _, f := range found {
		byID[f.ID] = f
	}
	return byID, err
}

// withState applies the stored decision, whenever it was made, if it covers the finding's amount.
// Only the write-off of an accrual has an effective day.
func (t *tracker) withState(f reconcile.Finding, stored record.Stored) reconcile.Finding {
	_, outgrown := f.Stake().Outgrows(stored.Covered)
	f.State, f.FirstSeen = reconcile.Open, min(cmp.Or(stored.FirstSeen, t.asOf), t.asOf)
	switch {
	case f.Settled:
		f.State, f.DisputedOn = reconcile.CreditedBack, stored.DisputedOn
	case stored.Decision == reconcile.CreditedBack && f.Outstanding() > 0: // Only an amount settles a charge.
		if !outgrown {
			f.State, f.DisputedOn = record.Uncredited(stored.Finding), stored.DisputedOn
		}
	case stored.Decision != "" && !outgrown && !slices.Contains(t.undecidable, f.ID):
		f.State, f.DisputedOn = stored.Decision, stored.DisputedOn
		if f.Kind != reconcile.NeverBilled || stored.WrittenOffOn <= t.asOf {
			f.WrittenOffOn = stored.WrittenOffOn
		}
	case stored.ID == "", stored.FirstSeen > t.asOf, stored.State == reconcile.New && stored.FirstSeen == t.asOf:
		f.State, f.FirstSeen = reconcile.New, t.asOf
	}
	return f
}
