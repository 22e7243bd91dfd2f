//go:build faultinject

package crash

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/revise"
	"waybill/outbox/settle"
	"waybill/storage/document/documenttest"
	"waybill/test/testdb"
)

var ctx = context.Background()

// scripts are what a carrier does with the first calls of a story.
var scripts = map[string][]reply{
	"Bought":   nil,
	"Lost":     {{charge: true, answer: unknown}},
	"Never":    {{answer: unknown}},
	"Late":     {{charge: true, late: processing, answer: unknown}},
	"Refused":  {{answer: carrier.Result{Outcome: carrier.Rejected, Code: "address"}}},
	"Restored": nil, // The database is a backup, and the order may repeat one that was lost.
	"Deferred": {{answer: carrier.Result{Outcome: carrier.NotBought, Code: "busy", RetryAfter: 2 * time.Second}}},
}

var unknown = carrier.Result{Outcome: carrier.Unknown, Code: "timeout"}

// hard are the scripts that lead a class through every point it has.
var hard = map[carrier.Class]string{carrier.Keyed: "Lost", carrier.ByLookup: "Never", carrier.Blind: "Lost"}

// story is an order as its client, the carrier, the operator and the workers live it, from the first
// request to long after the purge of its key.
type story struct {
	*world

	order    accept.Submission
	listener *listener
	scenario scenario
	bucket   documenttest.Memory
	restored bool // from a backup
	// tryAgain is how many calls there were when the operator ordered another one; deferred how many
	// the carrier puts off.
	tryAgain, deferred int

	// decisions are what the operator has decided, each under a key of its own.
	decisions []decision

	mu    sync.Mutex
	heard []heard
}

// decision is a settlement as the operator sends it.
type decision struct {
	key        settle.Key
	settlement settle.Settlement
}

// heard is an answer that a client got, and to what.
type heard struct {
	to     string
	answer accept.Answer
}

// The requests of a story: the order, the same key with another body, the same parcel and body with
// another key, and the parcel under another caller.
const (
	theOrder    = "the order"
	otherBody   = "another body"
	otherKey    = "another key"
	otherCaller = "another caller"
)

// theNote is what the client writes on its label.
const theNote = "ring twice"

func newStory(w *world, n int64) *story {
	s := &story{world: w, order: accept.Submission{
		CallerID:  w.caller,
		Key:       fmt.Sprintf("label:%d:1:v2", n),
		RequestID: fmt.Sprintf("request-%d", n),
		Parcel:    query.Parcel{OrderID: n, ParcelNo: 1, LabelVersion: 2},
		Carrier:   "sim",
		// Every story is that of a reprint: the label before must be void after it, and never before.
		VoidPrevious: true,
		Shipment: carrier.Shipment{
			Service: "ground", WeightG: 1450, Format: carrier.PDF,
			ShipFrom: carrier.Address{Name: "Dock 4", Street1: "1 Main St", City: "Springfield", PostalCode: "62701", Country: "US"},
			ShipTo:   carrier.Address{Name: "A B", Street1: "2 Elm St", City: "Shelbyville", PostalCode: "62565", Country: "US"},
		},
	}}
	s.order.Fingerprint = sha256.Sum256([]byte("the body"))
	s.rival = s.compete
	return s
}

func (s *story) request(what string) accept.Submission {
	sub := s.order
	switch what {
	case otherBody:
		sub.Fingerprint = sha256.Sum256([]byte("another body"))
		sub.Shipment.WeightG = 9999
	case otherKey:
		sub.Key += ":again"
	case otherCaller:
		sub.CallerID += "-other"
		sub.Fingerprint = sha256.Sum256([]byte("theirs"))
	}
	return sub
}

func (s *story) hear(to string, a accept.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = append(s.heard, heard{to, a})
}

// submit sends a request as a good client does: until there is an answer.
func (s *story) submit(what string) accept.Answer {
	return s.until(what, func(p *process) (accept.Answer, error) { return p.box.Orders.Accept(p.ctx, s.request(what)) })
}

// until repeats a request until it is answered.
func (s *story) until(what string, request func(*process) (accept.Answer, error)) accept.Answer {
	for range 20 {
		answered := make(chan accept.Answer, 1)
		err := s.ask(func(p *process) error {
			a, err := request(p)
			if err == nil && !p.grave() {
				s.hear(what, a)
				answered <- a
			}
			return err
		})
		if err == nil {
			return <-answered
		}
	}
	s.require().Fail("no answer to " + what + ", however often it is sent")
	return accept.Answer{}
}

// sellFirst is how the parcel got the label that the story's is to replace.
func (s *story) sellFirst() {
	s.exec(`
		WITH i AS (
			INSERT INTO label_intents (
				intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
				reference, request, state, calls, first_called_at, label_id, finished_at
			)
			VALUES (
				gen_random_uuid(), $1, 'first', $3, 'r', $2::bigint, 1, 1, 'sim', 'FIRST' || $2::bigint, '{}', 'purchased', 1, now(),
				gen_random_uuid(), now()
			)
			RETURNING *
		)
		`+testdb.InsertLabels(`i`, testdb.Columns{"account": "$4", "cost_cents": "612", "carrier_label_id": "$5 || order_id"}),
		s.caller, s.order.Parcel.OrderID, s.order.Fingerprint[:], account, firstLabel)
}

// play tells the story to its end.
func (s *story) play() {
	s.prepareAccounts()
	s.sellFirst()
	s.restart()
	if s.restored {
		s.beginRecovery()
	}
	a := s.submit(theOrder)
	s.require().NotEqual(uuid.Nil(), a.IntentID)
	s.submit(otherBody)
	s.withdraw(1, a.IntentID)
	if max(s.scenario.cancelBefore, s.scenario.expireBefore) > 1 {
		s.round()
		s.withdraw(2, a.IntentID)
	}
	s.orderNextVersion()
	s.reconfigure()
	s.rotate()
	s.settle()
	s.pursue()
	s.handOver()
	if !s.restored {
		s.beginRecovery()
	}
	s.endRecovery()
	s.wakeAll()
	s.settle() // Whoever overslept may have left something to do.
	s.decideAgain()
	s.revise()
	s.afterwards(a.IntentID)
	s.turn(25 * time.Hour)
	s.purge()
	s.afterwards(a.IntentID)
	s.void()
	// Run the jobs that have nothing left to do. The search after a verdict goes on for a day, so its job can be broken in the
	// third pass and then needs another.
	const searching = `SELECT count(*) FROM river_job WHERE kind = 'search_label' AND state NOT IN ('completed', 'cancelled', 'discarded')`
	for pass := 0; pass < 3 || pass < 5 && s.count(searching) > 0; pass++ {
		s.rescue()
		for s.round() {
			s.require().LessOrEqual(s.started, 30)
		}
		s.turn(2 * time.Hour)
	}
	s.moveDocuments()
}

// settle is how the workers, and the operator, bring the intent to its end.
func (s *story) settle() {
	for range 200 {
		state, settler := s.state()
		switch {
		case state != string(machine.Pending) && state != string(machine.InDoubt):
			return
		case settler == string(machine.SettledByPerson) && !s.cancelling():
			if (s.mode != napping || !s.wakeAll()) && !s.reconsider() {
				s.decide()
			}
		case s.round():
		case s.mode == napping && s.wakeAll():
		default:
			s.turn(2 * time.Second)
		}
	}
	s.require().Fail("the intent does not settle")
}

func (s *story) state() (state, settler string) {
	err := s.db.QueryRow(ctx, `
		SELECT state, coalesce(settled_by, '') FROM label_intents
		WHERE caller_id = $1 AND idem_key = $2`, s.caller, s.order.Key).Scan(&state, &settler)
	s.require().False(errors.Is(err, pgx.ErrNoRows), "L1: an intent that was accepted has vanished")
	s.require().NoError(err)
	return state, settler
}

// decide is the operator, with the carrier's invoice in hand.
func (s *story) decide() {
	var reference string
	var id uuid.UUID
	s.require().NoError(s.db.QueryRow(ctx, `
		SELECT intent_id, reference FROM label_intents
		WHERE caller_id = $1 AND idem_key = $2`, s.caller, s.order.Key).Scan(&id, &reference))
	settlement := settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Actor: "ops", Why: "the invoice of the day",
	}
	sold, calls := s.witness.ledger()
	if labels := s.kept(sold[reference]); len(labels) > 0 && !s.overlooksSale() {
		settlement.Verdict, settlement.Account, settlement.Label = settle.Bought, account, &labels[0]
	} else {
		s.tryAgain = calls
	}
	d := decision{settle.Key{CallerID: s.caller, Key: fmt.Sprint("settle:", len(s.decisions))}, settlement}
	s.decisions = append(s.decisions, d)
	_ = s.ask(func(p *process) error { // The state tells.
		_, err := p.box.Settlements.Settle(p.ctx, d.key, d.settlement, nil)
		return err
	})
}

// decideAgain repeats what was settled, as an operator does who has lost the answers: it is told again, and
// changes nothing.
func (s *story) decideAgain() {
	for _, d := range s.decisions {
		if s.count(`SELECT count(*) FROM settlement_keys WHERE caller_id = $1 AND idem_key = $2`, s.caller, d.key.Key) == 0 {
			continue // It was refused, or never came.
		}
		told := errNoAnswer
		for n := 0; n < 20 && told != nil; n++ {
			told = s.ask(func(p *process) error {
				settled, err := p.box.Settlements.Settle(p.ctx, d.key, d.settlement, nil)
				if err == nil && !settled.Replayed {
					return errors.New("L4: settled a second time")
				}
				return err
			})
		}
		s.require().NoError(told)
	}
}

// revise is the client that holds its label and writes a note on it, of the label as it was bought,
// until it is told that it is done.
func (s *story) revise() {
	held, note := true, theNote
	label := s.change(revise.Change{Held: &held, Note: &note}, revise.Condition{query.FirstRevision})
	if label != nil {
		s.require().EqualValues(query.FirstRevision+1, label.Revision)
	}
}

// void is the client that wants its money back.
func (s *story) void() { s.change(revise.Change{Void: true}, nil) }

// change changes the label until the client is told that it is done; nil if there is none.
func (s *story) change(change revise.Change, when revise.Condition) *query.Label {
	var id uuid.UUID
	err := s.db.QueryRow(ctx, `
		SELECT label_id FROM labels WHERE caller_id = $1 AND created_by_key = $2 AND lost_no = 0`, s.caller, s.order.Key).Scan(&id)
	if errors.Is(err, pgx.ErrNoRows) || s.unwanted() {
		return nil
	}
	s.require().NoError(err)
	for range 20 {
		changed := make(chan query.Label, 1)
		if s.ask(func(p *process) error {
			label, err := p.box.Revisions.Revise(p.ctx, s.caller, id, change, when)
			if err == nil && !p.grave() {
				changed <- label
			}
			return err
		}) == nil {
			return new(<-changed)
		}
	}
	s.require().Fail("the label is not changed, however often it is asked for")
	return nil
}

// afterwards is all that a client can ask when everything is decided.
func (s *story) afterwards(id uuid.UUID) {
	s.submit(theOrder)
	s.until(theOrder, func(p *process) (accept.Answer, error) { return p.box.Waiter.Wait(p.ctx, accept.Answer{IntentID: id}) })
	for _, what := range []string{theOrder, otherBody} {
		sub := s.request(what)
		s.until(what, func(p *process) (accept.Answer, error) {
			return p.box.Orders.Lookup(p.ctx, sub)
		})
	}
	s.submit(otherBody)
	s.submit(otherKey)
	s.submit(otherCaller)
}

// rescue is River's own rescue of jobs that have been running for an hour: an intent that an operator
// has settled is none of the ringer's business, whatever its job looks like.
func (s *story) rescue() {
	s.exec(`
		UPDATE river_job SET state = 'available', scheduled_at = clock_timestamp()
		WHERE state = 'running' AND attempted_at < clock_timestamp() - interval '1 hour'`)
}

// purge sweeps until the key is gone. A sweeper that died holds its rows until the server has noticed.
func (s *story) purge() {
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); <-time.After(5 * time.Millisecond) {
		if s.count(`SELECT count(*) FROM idempotency_keys WHERE caller_id = $1`, s.caller) == 0 {
			return
		}
		_ = s.ask(func(p *process) error { // It is done again until the key is gone.
			_, err := p.box.Maintenance.SweepKeys(p.ctx)
			return err
		})
	}
	s.require().Fail("the key is not purged")
}

// beginRecovery and endRecovery are the operator's: done again until they are done.
func (s *story) beginRecovery() {
	for range 20 {
		if s.count(`SELECT count(*) FROM recoveries`) > 0 {
			return
		}
		_ = s.ask(func(p *process) error {
			return recovery.Store{DB: s.lent}.Begin(p.ctx, recovery.Restore{
				LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "the disk is gone",
			})
		})
	}
	s.require().Fail("the recovery does not begin")
}

func (s *story) endRecovery() {
	for range 20 {
		if s.count(`SELECT count(*) FROM recoveries WHERE ended_at IS NULL`) == 0 {
			return
		}
		_ = s.ask(func(p *process) error {
			_, err := recovery.Store{DB: s.lent}.End(p.ctx, "ops", "all is adopted")
			return err
		})
	}
	s.require().Fail("the recovery does not end")
}

// compete is what another process does at the same moment: the same request, the same purchase, the
// same housekeeping.
func (s *story) compete(p *process) {
	a, err := p.box.Orders.Accept(p.ctx, s.order)
	if err == nil {
		s.hear(theOrder, a)
		if s.scenario.cancelBefore > 0 {
			_ = s.cancel(p, a.IntentID) // The story repeats it.
		}
		_ = p.buyer.Work(p.ctx, &river.Job[jobs.BuyLabel]{ // What it came to is in the tables.
			JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.BuyLabel{IntentID: a.IntentID, Carrier: "sim"},
		})
	}
	if err == nil && s.witness.caps.Search != nil {
		_ = p.searcher.Work(p.ctx, &river.Job[jobs.SearchLabel]{
			JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.SearchLabel{IntentID: a.IntentID, Carrier: "sim"},
		})
	}
	// The story repeats all of these.
	if s.aroundJob != nil {
		_ = p.box.Dispatch(p.ctx)
	}
	_ = p.requeueOrphans()
	_, _ = p.box.Maintenance.SweepKeys(p.ctx)
}
