package evaluate

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

const activeStates = `('new', 'open', 'acknowledged', 'disputed', 'credited')`

// tracker gives findings their stored state, in batches, and stages them for saving.
type tracker struct {
	tx   pgx.Tx
	asOf invoice.Date
	emit func(reconcile.Finding) error
	// stateless leaves findings without a state. reopens lets a finding outgrow its decision.
	stateless, reopens bool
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
			f.State, f.FirstSeen = t.state(f, stored[f.ID])
			rows = append(rows, record.Values(f))
		}
		if f.Kind.Distrusts() && !f.State.Decided() {
			t.unreliable[f.InvoiceKey()] = f.InvoiceNo != ""
			t.unread = t.unread || f.Kind != reconcile.InvoiceNotFooting
		}
		t.unread = t.unread || f.Kind == reconcile.InvoiceOutsidePeriod && !f.State.Decided()
		if err := t.emit(f); err != nil {
			return err
		}
	}
	t.batch = t.batch[:0]
	return copyRows(ctx, t.tx, "staged_findings", record.Columns, rows)
}

func (t *tracker) stored(ctx context.Context) (map[string]reconcile.Finding, error) {
	var ids []string
	for _, f := range t.batch {
		if f.Tracked() {
			ids = append(ids, f.ID)
		}
	}
	rows, _ := t.tx.Query(ctx, `SELECT `+record.Columns+` FROM findings WHERE finding_id = ANY ($1)`, ids)
	found, err := pgx.CollectRows(rows, record.Scan)
	byID := make(map[string]reconcile.Finding, len(found))
	for _, f := range found {
		byID[f.ID] = f
	}
	return byID, err
}

func (t *tracker) state(f, stored reconcile.Finding) (reconcile.State, invoice.Date) {
	_, outgrown := f.Stake().Outgrows(stored.Stake())
	switch {
	case stored.ID == "", stored.FirstSeen > t.asOf, stored.State == reconcile.New && stored.FirstSeen == t.asOf:
		return reconcile.New, t.asOf
	case !stored.State.Decided(), outgrown && t.reopens, slices.Contains(t.undecidable, f.ID):
		return reconcile.Open, stored.FirstSeen
	}
	return stored.State, stored.FirstSeen
}
