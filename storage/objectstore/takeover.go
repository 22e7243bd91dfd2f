package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/s3bucket"
	"waybill/storage/audit"
	"waybill/storage/lineage"
)

// settleFor lets a write that the previous owner had begun arrive before a take-over is confirmed.
const settleFor = 2 * time.Second

// Decision names who makes a change and why, for the audit log.
type Decision struct {
	Actor, Why string

	// Force overrides the evidence against the change.
	Force bool
}

func (d Decision) validate() error {
	if carrier.Sanitise(d.Actor) == "" || carrier.Sanitise(d.Why) == "" {
		return errors.New("an actor and a reason are required")
	}
	return nil
}

func (d Decision) audit(ctx context.Context, tx pgx.Tx, action audit.Action, subject string) error {
	if d.Force {
		subject += " (forced)"
	}
	return audit.Record(audit.WithReason(audit.WithActor(ctx, d.Actor), d.Why), tx, action, subject, "")
}

// TakeOver makes this database the owner of the configured store, under a new owner id. It reports
// false if the database is the owner already. Unless it is forced, it first watches the store and refuses
// one that another database is using.
//
// If replaces is the URL of a recorded store, the configured store takes its place: it must be the same
// bucket under a new address, or a complete copy.
func (s *Stores) TakeOver(ctx context.Context, d Decision, replaces string) (changed bool, err error) {
	if !s.Configured() {
		return false, errors.New("set WAYBILL_DOCUMENT_STORE to the store to take over")
	}
	if err := errors.Join(d.validate(), s.requireLineage(ctx), s.register(ctx)); err != nil {
		return false, err
	}
	records, err := s.records(ctx)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(records, func(r record) bool { return r.location == s.location })
	if i < 0 {
		return false, errors.New("the document stores changed meanwhile; run the command again")
	}
	target := records[i]
	m, err := s.peek(ctx, target)
	if err != nil {
		return false, err
	}
	replaced, err := replacedStore(records, target, m, replaces)
	if err != nil {
		return false, err
	}
	if replaced == nil && target.standing("") == Owner && m.Owner == target.confirmed.Owner {
		// The row was read before the marker, so only a proof can tell.
		if state, err := s.prove(ctx, target, 0); err == nil && state == Owner {
			return false, nil
		}
	}
	if !d.Force {
		if err := s.requireIdle(ctx, target, m); err != nil {
			return false, err
		}
	}
	if replaced != nil {
		if err := s.relocate(ctx, d, *replaced, target); err != nil {
			return false, err
		}
		target.id = replaced.id
	}
	return true, s.seize(ctx, d, target)
}

func (s *Stores) requireLineage(ctx context.Context) error {
	question, err := lineage.Question(ctx, s.DB)
	if question != "" {
		return fmt.Errorf(`the database may be a copy or a restore: %s. If it replaces the original, `+
			`first run "waybill recovery begin" or "waybill recovery dismiss"`, question)
	}
	return err
}

// replacedStore returns the store that the target replaces, or nil.
func replacedStore(records []record, target record, m marker, replaces string) (*record, error) {
	if replaces == "" {
		for _, r := range records {
			if r.id != target.id && m.Owner != "" && m.Owner == r.confirmed.Owner {
				return nil, fmt.Errorf("%s has the marker of %s. If it is the same bucket or a complete copy, add --replaces '%s'",
					target.location, r.location, r.url)
			}
		}
		return nil, nil
	}
	location, err := s3bucket.Location(replaces)
	if err != nil {
		return nil, fmt.Errorf("--replaces: %w", err)
	}
	i := slices.IndexFunc(records, func(r record) bool { return r.location == location && r.id != target.id })
	switch {
	case i < 0:
		return nil, fmt.Errorf(`--replaces: %s is not an earlier store; "waybill documents status" lists them`, location)
	case target.confirmed.Generation > 0:
		return nil, fmt.Errorf(`%s has documents of its own, so it cannot replace a store; use "waybill documents move"`, target.location)
	case m.Owner != records[i].confirmed.Owner:
		return nil, fmt.Errorf("%s does not have the marker of %s, so it is neither the same bucket nor a complete copy", target.location, location)
	}
	return &records[i], nil
}

// requireIdle fails if another database uses the store.
func (s *Stores) requireIdle(ctx context.Context, target record, before marker) error {
	const remedy = "Stop that database's workers, or give this database its own prefix. --force takes the store regardless"
	if before == (marker{}) {
		shared, err := s.shared(ctx, s.configured)
		if shared {
			return fmt.Errorf("%s has objects of labels that this database does not know, so another database may be using it. %s",
				s.location, remedy)
		}
		if err != nil {
			return err
		}
	}
	if err := s.Wait(ctx, watchFor); err != nil {
		return err
	}
	after, err := s.peek(ctx, target)
	if err != nil || after == before {
		return err
	}
	// This database's own workers may have advanced the marker. Then a record has it, or has passed it.
	question, err := lineage.Question(ctx, s.DB)
	if err != nil {
		return err
	}
	records, err := s.records(ctx)
	if err != nil || slices.ContainsFunc(records, func(r record) bool {
		return r.standing(question) == Owner && r.confirmed.Owner == after.Owner &&
			(after == r.confirmed || after == r.pending() || after.Generation < r.confirmed.Generation)
	}) {
		return err
	}
	return fmt.Errorf("another database is using %s: it advanced the marker in the last %s. %s", s.location, watchFor, remedy)
}

// relocate gives a recorded store the address of the configured one, whose own row has never been used.
func (s *Stores) relocate(ctx context.Context, d Decision, from, to record) error {
	return pgx.BeginFunc(ctx, s.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `DELETE FROM document_stores WHERE store_id = $1 AND generation = 0`, to.id); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, `UPDATE document_stores SET location = $2, url = $3, lease = NULL WHERE store_id = $1`,
			from.id, s.location, s.URL); err != nil {
			return err
		}
		return d.audit(ctx, tx, "documents.relocate", from.location+" to "+s.location)
	})
}

// seize commits a new owner id together with the audit record, and then writes the marker.
func (s *Stores) seize(ctx context.Context, d Decision, r record) error {
	c, err := s.awaitLease(ctx, r)
	if err != nil {
		return err
	}
	if err := s.requireLineage(ctx); err != nil {
		return errors.Join(err, c.end(ctx, ""))
	}
	writing, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	c.confirmed, c.pendingToken = marker{Owner: rand.Text(), Generation: max(c.confirmed.Generation, 1)}, ""
	c.acknowledgedAt, c.server = c.current.acknowledgedAt, c.current.server
	err = pgx.BeginFunc(writing, s.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(writing, `
			UPDATE document_stores SET owner_id = $2, generation = $3, token = '', pending_token = '', state = 'unchecked'
			WHERE store_id = $1`, c.id, c.confirmed.Owner, c.confirmed.Generation); err != nil {
			return err
		}
		return d.audit(writing, tx, "documents.take_over", s.location)
	})
	if err == nil {
		err = c.advance(writing)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("the take-over is incomplete; run the command again: %w", err), c.end(ctx, Unchecked))
	}
	if err := errors.Join(c.end(ctx, Owner), s.Wait(ctx, settleFor)); err != nil {
		return err
	}
	m, err := s.peek(ctx, r)
	if err == nil && m.Owner != c.confirmed.Owner {
		return errors.New("the previous owner has overwritten the marker; stop its workers and run the command again")
	}
	return err
}

// awaitLease waits for the current check of a store, if any, to end.
func (s *Stores) awaitLease(ctx context.Context, r record) (*check, error) {
	const pause = 200 * time.Millisecond
	for range 2 * leaseFor / pause {
		if c, err := s.begin(ctx, r, 0); !errors.Is(err, errBusy) {
			return c, err
		}
		if err := s.Wait(ctx, pause); err != nil {
			return nil, err
		}
	}
	return nil, errBusy
}
