package outbox

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/revise"
	"waybill/outbox/search"
	"waybill/outbox/void"
	"waybill/test/testdb"
)

// ledger is what all accounts of a restore test have sold. It outlives the database.
type ledger struct {
	mu     sync.Mutex
	labels []*sale

	// refused holds "account reference service" for each purchase that is to be rejected.
	refused map[string]bool
}

type sale struct {
	carrier.Label

	account, key string
}

// live returns the tracking numbers of the labels that are not void.
func (l *ledger) live() (numbers []string) {
	for _, s := range l.labels {
		if !s.Voided {
			numbers = append(numbers, s.TrackingNo)
		}
	}
	return numbers
}

// seller is one account of a ledger.
type seller struct {
	*ledger

	name     string
	caps     carrier.Capabilities
	findErr  error
	searches int
	finds    int

	// loses is the number of purchases that sell a label and lose the response. hidden makes searches miss.
	loses  int
	hidden bool

	// down makes purchases fail without a sale.
	down bool

	// unknown is a reference whose lookups fail.
	unknown string

	// beforeFind runs once, when the next lookup has been sent.
	beforeFind func()
}

func (s *seller) Name() string                                { return s.name }
func (s *seller) Account() string                             { return strings.ToUpper(s.name) }
func (s *seller) Capabilities() carrier.Capabilities          { return s.caps }
func (s *seller) MaxPieces() int                              { return carrier.MaxPieces }
func (s *seller) Check(carrier.Shipment) []carrier.FieldError { return nil }

func (s *seller) Buy(_ context.Context, p carrier.Purchase) carrier.Result {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return carrier.Result{Outcome: carrier.NotBought}
	}
	for _, sold := range s.labels {
		if s.caps.Key != nil && sold.account == s.name && sold.key == p.CarrierKey {
			return carrier.Result{Outcome: carrier.Bought, Label: new(sold.Label)}
		}
	}
	if s.refused[s.name+" "+p.Reference+" "+p.Shipment.Service] {
		return rejected
	}
	number := fmt.Sprint("T", len(s.labels)+1)
	label := carrier.Label{
		ID: number, TrackingNo: number, Reference: p.Reference, Service: p.Shipment.Service, Cost: carrier.Money{Cents: 600, Currency: "USD"},
		Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF " + number)},
	}
	label = withPieces(label, p.Shipment, 0)
	s.labels = append(s.labels, &sale{label, s.name, p.CarrierKey})
	if s.loses > 0 {
		s.loses--
		return carrier.Result{Outcome: carrier.Unknown}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label}
}

func (s *seller) Find(_ context.Context, q carrier.Query) (found []carrier.Label, _ error) {
	if before := s.beforeFind; before != nil {
		s.beforeFind = nil
		before()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.finds++; q.Reference == s.unknown {
		return nil, errors.New("no such shipment")
	}
	for _, sold := range s.labels {
		if s.findErr == nil && sold.account == s.name && sold.Reference == q.Reference {
			found = append(found, sold.Label)
		}
	}
	return found, s.findErr
}

// Search shows what Find does, and counts its calls. Only a carrier that reprints returns documents.
func (s *seller) Search(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if s.searches++; s.hidden {
		return nil, nil
	}
	found, err := s.Find(ctx, q)
	for i := range found {
		if !s.caps.Search.Reprints {
			found[i].Document = carrier.Document{}
		}
	}
	return found, err
}

func (s *seller) PieceDocuments(_ context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sold := range s.labels {
		if sold.account == s.name && sold.ID == r.LabelID {
			return []carrier.LabelPiece{{ID: sold.ID, TrackingNo: sold.TrackingNo, Document: sold.Document}}, nil
		}
	}
	return nil, errors.New("no such label")
}

// Void refuses a second void, as some carriers do.
func (s *seller) Void(_ context.Context, r carrier.VoidRequest) carrier.VoidResult {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sold := range s.labels {
		if sold.account == s.name && sold.ID == r.LabelID && !sold.Voided {
			sold.Voided = true
			return carrier.VoidResult{State: carrier.Voided}
		}
	}
	return carrier.VoidResult{State: carrier.VoidRefused}
}

// restoreRig is an outbox with every worker, whose tables can be saved and restored.
type restoreRig struct {
	*testBundle

	ledger   *ledger
	sellers  map[string]*seller
	voider   *void.Voider
	checker  *recovery.Checker
	searcher *search.Searcher
	savedAt  time.Time
	saved    map[string]string
}

// setupRestore has the accounts "sim" and "b" with lookups, unless accounts gives others.
func setupRestore(t *testing.T, accounts map[string]carrier.Capabilities, changes ...option) *restoreRig {
	t.Helper()
	r := &restoreRig{testBundle: setup(t, blind, changes...), ledger: &ledger{refused: map[string]bool{}}, sellers: map[string]*seller{}}
	all := map[string]carrier.Capabilities{"sim": byLookup, "b": both}
	maps.Copy(all, accounts)
	configured := map[string]purchase.Account{}
	for name, caps := range all {
		caps.Void = true
		r.sellers[name] = &seller{ledger: r.ledger, name: name, caps: caps}
		configured[name] = purchase.Account{Carrier: r.sellers[name], Timeout: time.Second}
	}
	r.use(configured)
	r.voider, r.checker = r.box.NewVoider(configured), r.box.NewChecker(configured)
	return r
}

// search makes the rig work searches, and the named accounts ship anyway.
func (r *restoreRig) search(shipAnyway ...string) {
	accounts := map[string]purchase.Account{}
	for name, s := range r.sellers {
		account := purchase.Account{Carrier: s, Timeout: time.Second}
		if slices.Contains(shipAnyway, name) {
			account.ShipAnyway = machine.ShipAnyway{After: time.Minute, DailyLimitCents: 10000}
		}
		accounts[name] = account
	}
	r.searcher = r.box.NewSearcher(accounts)
}

var restoredTables = []string{
	"idempotency_keys", "label_intents", "labels", "label_pieces", "label_forms", "label_documents", "carrier_calls", "river_job", "dispatch_tickets",
	"dispatch_permits", "recoveries", "recovery_intents", "recovery_checks", "recovery_declarations", "intent_first_sent",
	"first_sent_conflicts", "intent_searches", "risked_calls",
}

// backUp saves the tables that hold orders and work.
func (r *restoreRig) backUp() {
	r.t.Helper()
	r.savedAt, r.saved = r.clock(), map[string]string{}
	for _, table := range restoredTables {
		var rows string
		require.NoError(r.t, r.db.QueryRow(r.t.Context(), `SELECT coalesce(array_agg(t), '{}')::text FROM `+table+` AS t`).Scan(&rows))
		r.saved[table] = rows
	}
}

// restore returns to the backup and begins a recovery.
func (r *restoreRig) restore() {
	r.t.Helper()
	r.putBack()
	r.beginRecovery()
}

// putBack returns to the backup.
func (r *restoreRig) putBack() {
	r.t.Helper()
	require.NoError(r.t, pgx.BeginFunc(r.t.Context(), r.db, func(tx pgx.Tx) error {
		batch := &pgx.Batch{}
		batch.Queue(`SET LOCAL session_replication_role = replica`)
		for table, rows := range r.saved {
			batch.Queue(`DELETE FROM ` + table)
			batch.Queue(`INSERT INTO `+table+` OVERRIDING SYSTEM VALUE SELECT * FROM unnest($1::text::`+table+`[])`, rows)
		}
		return tx.SendBatch(r.t.Context(), batch).Close()
	}))
}

func (r *restoreRig) beginRecovery() {
	r.t.Helper()
	require.NoError(r.t, recoveries(r.box).Begin(r.t.Context(), recovery.Restore{LostSince: r.savedAt, Actor: "ops", Why: "a test", CheckLabels: 100}))
}

// round lets an hour pass for lookups, and works every job once. It reports whether there was one.
func (r *restoreRig) round() bool {
	r.t.Helper()
	ctx := r.t.Context()
	r.exec(`
		UPDATE label_intents SET last_call_until = last_call_until - interval '1 hour', last_lookup_at = last_lookup_at - interval '1 hour'
		WHERE finished_at IS NULL;
		UPDATE recovery_checks SET due_at = now() WHERE result IS NULL`)
	if r.searcher != nil {
		r.exec(`
			UPDATE intent_searches SET began_at = began_at - (next_at - now()), next_at = now() WHERE next_at > now();
			UPDATE idempotency_keys SET created_at = created_at - interval '1 hour' WHERE expires_at IS NULL`)
		r.must(requeueOrphans(ctx, r.box))
		require.NoError(r.t, r.box.EnqueueSearches(ctx))
	}
	advanced := r.must(r.box.AdvanceRecovery(ctx))
	r.dispatch()
	rows, _ := r.db.Query(ctx, `SELECT id, kind, args::text FROM river_job WHERE kind <> 'send_events' ORDER BY id`)
	queued, err := pgx.CollectRows(rows, pgx.RowToStructByPos[queuedJob])
	require.NoError(r.t, err)
	for _, job := range queued {
		switch job.Kind {
		case jobs.BuyLabel{}.Kind():
			err = workQueued(r.t, job, r.buyer.Work)
		case jobs.VoidLabel{}.Kind():
			err = workQueued(r.t, job, r.voider.Work)
		case jobs.CheckLabel{}.Kind():
			err = workQueued(r.t, job, r.checker.Work)
		case jobs.SearchLabel{}.Kind():
			err = workQueued(r.t, job, r.searcher.Work)
		default:
			r.t.Fatalf("unexpected job %s", job.Kind)
		}
		if err == nil {
			r.exec(`DELETE FROM river_job WHERE id = $1`, job.ID)
		}
	}
	return advanced+len(queued) > 0 || r.count(`SELECT count(*) FROM recovery_checks WHERE result IS NULL`) > 0 ||
		r.searcher != nil && r.count(`SELECT count(*) FROM intent_searches WHERE next_at IS NOT NULL`) > 0
}

type queuedJob struct {
	ID         int64
	Kind, Args string
}

func workQueued[T river.JobArgs](t *testing.T, queued queuedJob, work func(context.Context, *river.Job[T]) error) error {
	t.Helper()
	job := &river.Job[T]{JobRow: &rivertype.JobRow{ID: queued.ID, Attempt: 1}}
	require.NoError(t, json.Unmarshal([]byte(queued.Args), &job.Args))
	return work(t.Context(), job)
}

// drain works until nothing is left to do.
func (r *restoreRig) drain() {
	r.t.Helper()
	for range 60 {
		if !r.round() {
			return
		}
	}
	r.t.Fatal("work remains after 60 rounds")
}

// version returns the order of one version of the parcel of first. Each choice is "account" or "account/service".
func version(first accept.Submission, n int32, choices ...string) accept.Submission {
	s := first
	s.Parcel.LabelVersion, s.Key, s.Fallbacks = n, fmt.Sprintf("%s:%d", first.Key, n), nil
	for i, choice := range choices {
		account, service, named := strings.Cut(choice, "/")
		ship := first.Shipment
		if named {
			ship.Service = service
		}
		if i == 0 {
			s.Carrier, s.Shipment = account, ship
			continue
		}
		s.Fallbacks = &accept.Fallbacks{Choices: append(slices.Clone(cmp.Or(s.Fallbacks, &accept.Fallbacks{}).Choices), accept.Choice{Carrier: account, Shipment: ship})}
	}
	return withBody(s, s.Key)
}

func replacing(s accept.Submission) accept.Submission {
	s.VoidPrevious = true
	return s
}

// submit accepts an order as the API would.
func (r *restoreRig) submit(s accept.Submission) uuid.UUID {
	r.t.Helper()
	if a, err := r.box.Orders.Lookup(r.t.Context(), s); err == nil && a.Kind != accept.NoSuchKey {
		return a.IntentID
	}
	require.NoError(r.t, r.box.Orders.MayOrder(r.t.Context(), accept.Submission{CallerID: s.CallerID, Parcel: s.Parcel}))
	return r.accept(s).IntentID
}

// order submits an order and works until it has ended.
func (r *restoreRig) order(s accept.Submission) query.Intent {
	r.t.Helper()
	id := r.submit(s)
	r.drain()
	return r.intent(id)
}

// refuse makes the first n choices of an order reject it.
func (r *restoreRig) refuse(s accept.Submission, n int) {
	for _, c := range append([]accept.Choice{{Carrier: s.Carrier, Shipment: s.Shipment}}, cmp.Or(s.Fallbacks, &accept.Fallbacks{}).Choices...)[:n] {
		r.ledger.refused[c.Carrier+" "+referenceOf(s)+" "+c.Shipment.Service] = true
	}
}

// fail orders a version that its only choice rejects, but would sell the next time.
func (r *restoreRig) fail(s accept.Submission) {
	r.t.Helper()
	r.refuse(s, 1)
	require.Equal(r.t, machine.Rejected, r.order(s).State)
	clear(r.ledger.refused)
}

func (r *restoreRig) void(i query.Intent) {
	r.t.Helper()
	_, err := r.box.Revisions.Revise(r.t.Context(), i.CallerID, i.LabelID, revise.Change{Void: true}, nil)
	require.NoError(r.t, err)
	r.drain()
}

// requireLedger checks the number of charges and the live labels, and that every stored label agrees.
func (r *restoreRig) requireLedger(charges int, live ...string) {
	r.t.Helper()
	require.ElementsMatch(r.t, live, r.ledger.live())
	require.Len(r.t, r.ledger.labels, charges)
	require.Zero(r.t, r.count(`
		SELECT count(*) FROM labels WHERE void_state <> CASE WHEN tracking_no = ANY ($1) THEN 'none' ELSE 'voided' END`, live),
		"labels whose void state differs from the carrier's")
}

func (r *restoreRig) status() recovery.Status {
	r.t.Helper()
	status, err := recoveries(r.box).Status(r.t.Context())
	require.NoError(r.t, err)
	return status
}

const installation query.Installation = testdb.Installation

func referenceOf(s accept.Submission) string { return installation.Reference(s.Parcel) }
