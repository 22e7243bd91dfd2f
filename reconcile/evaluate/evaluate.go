package evaluate

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/outbox"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// Settings are the parameters that persist from one evaluation to the next.
type Settings struct {
	Rules Rules
	// Since is the first day whose labels must be billed, or 0 for all.
	Since invoice.Date
	// Timezone is the IANA zone that turns instants into days. The default is UTC.
	Timezone string
	// KeyTTL is the service's retention of idempotency keys.
	KeyTTL time.Duration
}

// Request describes one evaluation.
type Request struct {
	Carrier string
	AsOf    invoice.Date
	Settings

	// Files are the inputs of this run. They are listed in the report, with their unstored problems.
	Files []store.File
	// OnlyFiles limits the invoices in the report to those in Files. All invoices count either way.
	OnlyFiles bool
	// Incremental examines only what changed since the last incremental evaluation. Totals and
	// tracked findings are those of a full one; informational findings are not repeated.
	Incremental bool
	// Settle, if set, is called for each in-doubt intent that an invoice proves was bought.
	Settle func(context.Context, outbox.Settlement) error
	// Progress is optional.
	Progress *report.Progress

	// withoutShortcut passes plain numbers to the rules too. Tests compare both ways.
	withoutShortcut bool
}

// Outcome is the result of an evaluation, besides its findings.
type Outcome struct {
	report.Run
	// LookBack is true if a later day had already been evaluated. No finding changed state.
	LookBack bool
}

// evaluation is the state of one pass over a snapshot.
type evaluation struct {
	Request
	Outcome
	tx    pgx.Tx
	rules reconcile.Rules
	// begin and end bound the purchase times of the labels that must be billed.
	begin, end time.Time
	// saves is true if the result will be stored.
	saves bool

	copies   []*reconcile.Copy
	resolved reconcile.Resolution
	// bills gives the bill number of each invoice: the id of its first copy.
	bills map[reconcile.InvoiceKey]int64

	// previous is the checkpoint to resume from, or nil to examine everything.
	previous *checkpoint
	next     checkpoint
	tally    tally
	findings tracker
}

// Evaluate passes every finding to emit and, in mode [Keep], saves the result.
func (s *Session) Evaluate(ctx context.Context, r Request, emit func(reconcile.Finding) error) (Outcome, error) {
	if err := s.lock(ctx, r.Carrier); err != nil {
		return Outcome{}, err
	}
	heldBack, err := s.settle(ctx, r)
	if err != nil {
		return Outcome{}, err
	}
	e, err := s.begin(ctx, r, func(f reconcile.Finding) error {
		if f.Kind == reconcile.BilledNoLabel && heldBack[f.IntentID] {
			f.Advice = heldBackAdvice
		}
		return emit(f)
	})
	if err != nil {
		return Outcome{}, err
	}
	defer e.rollback(ctx)
	err = inOrder(ctx, e.checkInputs, e.stage, e.byHash(e.matchPlain, e.matchRest), e.total, e.checkAccounts, e.checkRecords,
		e.byHash(e.checkDoubts), e.carryPurged, e.findings.flush, e.tx.Commit)
	if err == nil && e.saves {
		err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error { return e.save(ctx, tx) })
	}
	return e.Outcome, err
}

func (s *Session) begin(ctx context.Context, r Request, emit func(reconcile.Finding) error) (*evaluation, error) {
	rules, err := r.matching()
	if err != nil {
		return nil, err
	}
	r.Progress = cmp.Or(r.Progress, new(report.Progress))
	e := &evaluation{Request: r, rules: rules, end: (r.AsOf + 1).Start(rules.Zone)}
	if r.Since != 0 {
		e.begin = r.Since.Start(rules.Zone)
	}
	if e.tx, err = s.snapshot(ctx); err != nil {
		return nil, err
	}
	var now time.Time
	err = e.tx.QueryRow(ctx, `
		SELECT now(), max(as_of) FILTER (WHERE as_of < $2), coalesce(max(as_of) > $2, false) FROM reconcile_runs WHERE carrier = $1`,
		r.Carrier, record.Day(r.AsOf)).Scan(&now, record.Date(&e.PreviousAsOf), &e.LookBack)
	e.rules.KeysSince = now.Add(-r.KeyTTL)
	e.saves = s.mode == Keep && !e.LookBack
	e.Incremental = r.Incremental && e.saves
	e.findings = tracker{
		tx: e.tx, asOf: r.AsOf, emit: emit, stateless: s.mode == Isolated, reopens: e.saves,
		unreliable: make(map[reconcile.InvoiceKey]bool),
	}
	if err == nil {
		err = inOrder(ctx, e.createTables, func(ctx context.Context) error { return e.resume(ctx, now) })
	}
	if err != nil {
		e.rollback(ctx)
		return nil, err
	}
	return e, nil
}

func (e *evaluation) rollback(ctx context.Context) { _ = e.tx.Rollback(context.WithoutCancel(ctx)) }

func (e *evaluation) find(ctx context.Context, findings ...reconcile.Finding) error {
	for _, f := range findings {
		f.Carrier = e.Carrier
		if err := e.findings.add(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

type step func(context.Context) error

func inOrder(ctx context.Context, steps ...step) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}
