package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"waybill/carrier/invoice"
	"waybill/outbox/settle"
	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/archive"
)

// Request describes one evaluation.
type Request struct {
	Carrier string
	AsOf    invoice.Date
	Settings

	// AllRules has the rules of other accounts, if they may be newer than the saved ones. It is optional.
	AllRules map[string]Rules

	// Files are the inputs of this run. They are listed in the report, with their unstored problems.
	Files []store.File
	// OnlyFiles limits the invoices in the report to those in Files. All invoices count either way.
	OnlyFiles bool
	// Incremental examines only what changed since the last incremental evaluation. The totals of invoices and labels are
	// those of a full one. Informational findings are not repeated, and of the acknowledged ones only the latest are.
	// The labels that wait for their invoice are reported as totals.
	Incremental bool
	// Settle, if set, is called for each in-doubt intent that an invoice proves was bought.
	Settle func(context.Context, settle.Settlement) error
	// Progress is optional.
	Progress *report.Progress
	// OnBalance, if set, is called with the balance of each shipment that was not simply billed at its price.
	OnBalance func(reconcile.Balance) error
	// Books computes [Outcome.Costs], and omits the checks of Waybill's own records. It needs mode [DryRun].
	// With Incremental, the outcome has no Credited and no totals of labels, and costs that are booked as freight may have
	// that kind. If the stored results do not add up, the evaluation fails, and must be repeated without Incremental.
	Books bool
	// RangeRows is the number of tracking numbers, or other rows, that one transaction handles. 0 means the default.
	RangeRows int64

	// saved is what to save as the carrier's settings, if that is not Settings. See [Session.Configure].
	saved *savedSettings
	// withoutShortcut passes plain numbers to the rules too. Tests compare both ways.
	withoutShortcut bool
	// refresh asks for mode [refreshRun], whose totals of labels are incomplete.
	refresh bool
	// afterCommit is called between two transactions. Only tests set it.
	afterCommit func() error
}

// Outcome is the result of an evaluation, besides its findings.
type Outcome struct {
	report.Run
	// LookBack is true if a later day had already been evaluated. No finding changed state.
	LookBack bool
	// Costs has the amounts billed, in minor units, if [Request.Books] is set. Credited divides
	// the credits between invoices in the same way, and Recorded the credits that have no invoice line.
	Costs, Credited, Recorded map[Cost]int64
	// WrittenOff has the charges, before tax, of the written-off findings that an incremental evaluation of the books omitted.
	WrittenOff map[Cost]int64
	// RefundsDue has the amounts that are in a finding about many parcels, and also in a void label's own finding.
	RefundsDue []RefundDue
	// SharedWith names the other accounts whose invoices can bill this account's labels.
	SharedWith []string

	partners store.Partners
	// unallocated has what is left of each credit, by id, if the evaluation is not saved.
	unallocated map[string]caveat.Credit
}

// RefundDue is the part of a finding about many parcels that belongs to void labels whose refund is awaited.
type RefundDue struct {
	FindingID string
	Cost
	Cents, Tax int64
}

// evaluation is the state of one evaluation.
type evaluation struct {
	Request
	Outcome
	// mode replaces the request's Incremental, Books and refresh, which say only what was asked for.
	mode mode
	conn *connection

	rules reconcile.Rules
	// now is the database's time.
	now time.Time
	// begin and end bound the purchase times of the labels that must be billed.
	begin, end time.Time
	// until bounds the purchase times of the new labels that are examined.
	until time.Time
	// latest is the latest day that has been evaluated, including this one.
	latest invoice.Date

	// archived has the archived lines that have been needed so far. It is nil if the carrier has none.
	archived *archive.Lines

	// tolerances has the tolerances of the other partners that have set any.
	tolerances map[string]map[invoice.Kind]reconcile.Tolerance

	// refundsEnded has the findings in scope whose refund a person has given up or marked as credited.
	refundsEnded map[string]bool

	// accounts has the partners' account numbers.
	accounts []string

	// own has those of the resolved invoices that are stored under the account.
	own       []*reconcile.Version
	copies    []*reconcile.Copy
	resolved  reconcile.Resolution
	bills     map[reconcile.InvoiceKey]*bill
	billsByID map[int64]*bill

	// previous is the checkpoint to resume from, or nil to examine everything.
	previous *checkpoint
	next     checkpoint
	// run is the number of the latest run whose results are published.
	run      int64
	tally    tally
	waiting  waiting
	findings tracker
	credits  creditRows
	// allocated has the credits that people have allocated, by id. creditShops has the shops of their labels.
	allocated   map[string]reconcile.Credit
	creditShops map[string]string
	// bought sums the labels that the checkpoint does not count yet, by currency.
	bought map[string]reconcile.Sum
	// formerlyPlain sums the numbers that were plain at the checkpoint and have been examined again.
	formerlyPlain map[resultKey]reconcile.Sum
	// settled has the findings about the intents that invoices have settled.
	settled []reconcile.Finding
}

// Evaluate passes every finding to emit and, in mode [Keep], saves the result. In mode [DryRun] it
// may be called several times, and sees the same snapshot each time.
func (s *Session) Evaluate(ctx context.Context, r Request, emit func(reconcile.Finding) error) (Outcome, error) {
	if r.Books && s.mode != DryRun {
		return Outcome{}, errors.New("evaluate: Books needs a dry run")
	}
	if err := s.lock(ctx, r.Carrier); err != nil {
		return Outcome{}, err
	}
	heldBack, err := s.settle(ctx, r)
	if err == nil {
		err = s.upgrade(ctx, r)
	}
	if err != nil {
		return Outcome{}, err
	}
	return s.evaluate(ctx, r, func(f reconcile.Finding) error {
		if f.Kind == reconcile.BilledNoLabel && heldBack[f.IntentID] {
			f.Advice = heldBackAdvice
		}
		return emit(f)
	})
}

func (s *Session) evaluate(ctx context.Context, r Request, emit func(reconcile.Finding) error) (Outcome, error) {
	e, err := s.begin(ctx, r, emit)
	if err != nil {
		return Outcome{}, err
	}
	defer e.conn.release(ctx)
	defer e.Progress.End()
	steps := []step{
		e.show("selecting lines and labels"), e.prepare, e.listDoubts,
		e.show("comparing prices"), e.compare, e.finishSums, e.analyze("rest_lines (shipment), rest_labels (shipment)"),
		e.loadDecisions, e.loadAllocations,
		e.show("matching"), e.matchRest,
		e.show("adding up"), e.total, e.addBooked, e.addCreditsToPayables, e.checkAccounts,
	}
	if !e.mode.forBooks() {
		steps = append(steps, e.show("checking purchases"), e.checkRecords, e.checkDoubts, e.carryPurged)
	}
	err = inOrder(ctx, append(steps, e.reportWaiting, e.findings.flush)...)
	for _, costs := range []map[Cost]int64{e.Costs, e.Credited, e.Recorded} {
		maps.DeleteFunc(costs, func(c Cost, _ int64) bool { return c.Carrier != e.Carrier })
	}
	if !e.mode.forBooks() {
		e.Costs, e.Credited, e.Recorded, e.WrittenOff = nil, nil, nil, nil
	} else if e.mode == incrementalBooks {
		e.Credited = nil
	}
	if err == nil && e.mode.saves() {
		err = inOrder(ctx, e.show("saving"), e.save)
	}
	if err == nil && e.mode.saves() {
		e.finish(ctx)
	}
	return e.Outcome, err
}

// prepare resolves the invoices, and decides which of them to examine.
func (e *evaluation) prepare(ctx context.Context) error {
	return inOrder(ctx, e.checkInputs, e.stageBills, e.selectBills, e.advanceWatermark, e.resumeWaiting, e.createScope)
}

// compare matches the plain numbers and sums the waiting labels. It sets the other lines and labels aside, because the rules
// need the sums of whole invoices.
func (e *evaluation) compare(ctx context.Context) error {
	e.rules.Disputes = make(map[reconcile.LineKey]reconcile.ChargeDispute)
	return e.overScope(ctx, e.byHash(
		e.stageLines, e.stageDisputes, e.addSums, e.matchPlain, e.sumWaiting, e.setAside,
		e.subtractEarlier, e.countBought, e.noteRecords))
}

func (s *Session) begin(ctx context.Context, r Request, emit func(reconcile.Finding) error) (*evaluation, error) {
	rules, err := r.matching()
	if err != nil {
		return nil, err
	}
	r.Progress = cmp.Or(r.Progress, new(report.Progress))
	e := &evaluation{Request: r, rules: rules, end: (r.AsOf + 1).Start(rules.Zone)}
	e.Costs, e.Credited, e.Recorded, e.WrittenOff = make(map[Cost]int64), make(map[Cost]int64), make(map[Cost]int64), make(map[Cost]int64)
	if r.Since != 0 {
		e.begin = r.Since.Start(rules.Zone)
	}
	if e.conn, err = s.connect(ctx, r.RangeRows, r.afterCommit); err != nil {
		return nil, err
	}
	err = e.conn.QueryRow(ctx, `
		SELECT now(), max(as_of) FILTER (WHERE as_of < $2), greatest(max(as_of), $2) FROM reconcile_runs WHERE carrier = $1`,
		r.Carrier, record.Day(r.AsOf)).Scan(&e.now, record.Date(&e.PreviousAsOf), record.Date(&e.latest))
	e.LookBack = e.latest > r.AsOf
	e.rules.KeysSince = r.keysSince(e.now)
	if e.mode = s.modeOf(r, e.LookBack); e.mode.checkpoints() {
		e.conn.readInRanges()
	}
	e.unallocated, e.creditShops = make(map[string]caveat.Credit), make(map[string]string)
	e.credits.unapplied = make(map[int64]reconcile.Allocation)
	e.findings = tracker{
		tx: e.conn, source: `findings`, carrier: r.Carrier, asOf: r.AsOf, stateless: e.mode == isolatedPreview, unreliable: make(map[reconcile.InvoiceKey]bool),
		emit: func(f reconcile.Finding) error {
			e.keepWriteOff(f)
			return emit(f)
		},
	}
	if err == nil {
		err = e.loadPartners(ctx, s)
	}
	if err == nil {
		err = inOrder(ctx, e.createTables, e.openArchive, e.resume)
	}
	if err != nil {
		e.conn.release(ctx)
		return nil, err
	}
	return e, nil
}

func (e *evaluation) find(ctx context.Context, findings ...reconcile.Finding) error {
	for _, f := range findings {
		f.Carrier = cmp.Or(f.Carrier, e.Carrier)
		if err := e.findings.add(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

type step func(context.Context) error

// show returns a step that names the next phase in the progress.
func (e *evaluation) show(phase string) step {
	return func(context.Context) error {
		e.Progress.BeginCounting(fmt.Sprintf("%s as of %s: %s", e.Carrier, e.AsOf, phase), report.UnknownTotal)
		return nil
	}
}

func inOrder(ctx context.Context, steps ...step) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}
