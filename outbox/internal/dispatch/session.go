package dispatch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
)

// Session makes decisions for the accounts that one transaction has locked. They take effect with Write.
type Session struct {
	d        *Dispatcher
	accounts map[string]*state
	changed  map[string]bool

	// permits are the stored permits of the session's work, and reserved the account of each reservation.
	permits  map[Key]permitRow
	reserved map[uuid.UUID]string

	writes writes
}

// Begin locks and reads the accounts, and the permits of the given work. A transaction that also locks
// idempotency keys must lock them first.
func (d *Dispatcher) Begin(ctx context.Context, tx pgx.Tx, accounts []Account, work []Key) (*Session, error) {
	accounts = slices.SortedFunc(slices.Values(accounts), func(a, b Account) int { return cmp.Compare(a.Name, b.Name) })
	accounts = slices.CompactFunc(accounts, func(a, b Account) bool { return a.Name == b.Name })
	names := namesOf(accounts)
	s := &Session{
		d: d, accounts: map[string]*state{}, changed: map[string]bool{},
		permits: map[Key]permitRow{}, reserved: map[uuid.UUID]string{}, writes: newWrites(),
	}
	batch := &pgx.Batch{}
	batch.Queue(bykey.NoScans + bykey.NoBitmaps)
	// A conflict would read every version of an existing row, so only missing rows are inserted.
	batch.Queue(`
		INSERT INTO dispatch_accounts (carrier)
		SELECT name FROM unnest($1::text[]) AS name WHERE (SELECT true `+accountstate.DispatchRow("name")+`) IS NULL
		ON CONFLICT (carrier) DO NOTHING`, names)
	// All sessions lock in one order. An account's lock also protects its row in carrier_request_slots.
	batch.Queue(`SELECT (SELECT true `+accountstate.DispatchRow("name")+` FOR NO KEY UPDATE) FROM unnest($1::text[]) AS name`, names)
	s.queueReadPermits(batch, work)
	flights := d.flights.Current()
	d.queueLoad(batch, accounts, flights.Positions, s.accounts)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return nil, fmt.Errorf("locking %d carrier accounts: %w", len(accounts), err)
	}
	if len(accounts) == 0 {
		return s, nil
	}
	// The limits must count every call, including those that began after the database's clock was set back.
	if corrected, moved := flights.Corrected(s.accounts[names[0]].now); moved {
		batch = &pgx.Batch{}
		d.queueLoad(batch, accounts, corrected, s.accounts)
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return nil, fmt.Errorf("reading %d carrier accounts again: %w", len(accounts), err)
		}
	}
	return s, nil
}

func (s *Session) queueReadPermits(batch *pgx.Batch, work []Key) {
	if len(work) == 0 {
		return
	}
	ids := columns.Values(work, func(k *Key) uuid.UUID { return k.ID })
	batch.Queue(`
		SELECT kind, work_id, carrier, purchase, slot_at, expires_at, coalesce(holder, '00000000-0000-0000-0000-000000000000')
		FROM dispatch_permits AS p WHERE work_id = ANY ($1) AND `+livePermit, ids,
	).Query(func(rows pgx.Rows) error {
		var p permitRow
		_, err := pgx.ForEachRow(rows, []any{&p.Kind, &p.ID, &p.carrier, &p.purchase, &p.slot, &p.expires, &p.holder}, func() error {
			s.permits[p.Key] = p
			return nil
		})
		return err
	})
	batch.Queue(`SELECT intent_id, carrier FROM spend_reservations WHERE intent_id = ANY ($1)`, ids).Query(func(rows pgx.Rows) error {
		var id uuid.UUID
		var account string
		_, err := pgx.ForEachRow(rows, []any{&id, &account}, func() error {
			s.reserved[id] = account
			return nil
		})
		return err
	})
}

// modify returns an account that is about to change.
func (s *Session) modify(account string) *state {
	s.changed[account] = true
	return s.accounts[account]
}

// Standing says whether work that has a choice should use the account. An account that has released
// the work as a purchase counts as available to it, even if that was for a trial.
func (s *Session) Standing(account string, t Ticket) policy.Standing {
	if p, ok := s.released(account, t); ok && p.purchase {
		return policy.Standing{}
	}
	if a := s.accounts[account]; a != nil {
		return a.StandingFor(t.Traits, a.now)
	}
	return standing(s.accounts, account)
}

// SetsAside reports whether an order is of a kind that fails at the account.
func (s *Session) SetsAside(account string, t policy.Traits) bool {
	return s.accounts[account] != nil && s.accounts[account].SetsAside(t)
}

func standing(accounts map[string]*state, name string) policy.Standing {
	a, known := accounts[name]
	if !known {
		return policy.Standing{Reason: policy.NotConfigured, Silent: true}
	}
	return a.Standing(a.now)
}

// Reserved reports whether the price of an intent's call counts towards the account's spend limit
// already, or need not count.
func (s *Session) Reserved(account string, intentID uuid.UUID) bool {
	return s.accounts[account].SpendLimit == 0 || s.reserved[intentID] == account
}

// released returns the permit with which a round has released the work, unless the account has since
// been paused, throttled or restricted by a failure. A transaction that runs again finds its own permit here too.
func (s *Session) released(account string, t Ticket) (permitRow, bool) {
	p, ok := s.permits[t.Key]
	a := s.accounts[account]
	if !ok || a == nil || p.carrier != account || p.holder != uuid.Nil() && p.holder != t.Holder {
		return p, false
	}
	restricted := a.Paused || p.slot.Before(a.LastFailure) && !a.LastFailure.After(a.now) && (a.Tripped(a.now) || a.Doubt > 0)
	return p, (!p.purchase || !restricted) && !a.now.Before(a.ThrottledUntil)
}

// Released reports whether a round has released the work for the account.
func (s *Session) Released(account string, t Ticket) bool {
	_, ok := s.released(account, t)
	return ok
}

// Allows reports whether Ask would return a permit.
func (s *Session) Allows(account string, t Ticket) bool {
	p, ok := s.released(account, t)
	a := s.accounts[account]
	return ok && (p.purchase || !t.Need.Buys()) || a.Admits(t.Work, a.now)
}

// Ask returns a permit for the work, or nil if it must wait.
func (s *Session) Ask(account string, t Ticket) *Permit {
	if !s.Allows(account, t) {
		return nil
	}
	return s.Take(account, t)
}

// Take returns a permit even if parked work is ahead. The account must have no obstacle for the work.
func (s *Session) Take(account string, t Ticket) *Permit {
	a := s.accounts[account]
	t.Need = a.Classify(t.Work)
	permit := &Permit{d: s.d, account: a.config, Purchase: t.Need.Buys(), key: t.Key, holder: t.Holder, priceClass: t.PriceClass}
	permit.granted, permit.Trial = s.d.cfg.Now(), t.Need&policy.SetAside != 0 || a.TrialsOnly(t.Need, a.now) == policy.CarrierDown
	permit.Degraded = a.Degraded(a.now)
	p, ok := s.released(account, t)
	grant := policy.Grant{Slot: p.slot}
	s.Dismiss(t)
	if !ok || t.Need.Buys() && !p.purchase {
		grant = a.Take(t.Work, a.now)
	} else if t.Need.Buys() {
		a.InFlight++ // Dismiss has counted it out.
	}
	if grant.Unmetered {
		return permit
	}
	s.modify(account)
	permit.slot = a.local(grant.Slot)
	if permit.Purchase {
		permit.stored, permit.Unpriced = true, t.Quote == 0 && !a.Priced(t.PriceClass)
		s.store(a, t, grant, t.Holder)
	}
	return permit
}

// store records a permit and its reservation.
func (s *Session) store(a *state, t Ticket, grant policy.Grant, holder uuid.UUID) {
	expires := a.now.Add(max(0, grant.Slot.Sub(a.now)) + a.config.Lease)
	s.writes.permits[t.Key] = permitRow{t.Key, a.config.Name, t.Need.Buys(), grant.Slot, expires, holder}
	if grant.Reservation != nil {
		s.writes.reservations[t.ID] = reservationRow{t.ID, a.config.Name, *grant.Reservation}
	}
}

// Dismiss removes the work's ticket, and the permit that was waiting for it.
func (s *Session) Dismiss(t Ticket) {
	s.writes.unparked[t.Key] = true
	p, ok := s.permits[t.Key]
	if !ok || p.holder != uuid.Nil() && p.holder != t.Holder {
		return
	}
	if a := s.accounts[p.carrier]; a != nil && p.purchase {
		a.InFlight--
	}
	delete(s.permits, t.Key)
	s.writes.ended = append(s.writes.ended, endedPermit{Key: t.Key, holder: t.Holder})
}

// Park replaces the work's job with a ticket for the account.
func (s *Session) Park(account string, t Ticket) {
	s.Dismiss(t)
	delete(s.writes.unparked, t.Key)
	a := s.accounts[account]
	if t.Need = a.Classify(t.Work); t.Need&policy.SetAside != 0 {
		t.WakeBy(a.now.Add(a.timeAside(t.Work)))
	} else if t.Need == policy.Purchase && a.Untested(t.Traits, a.now) && a.Hold(t.Need, a.now) == policy.CarrierDown {
		t.WakeBy(a.now.Add(2 * policy.TrialEvery)) // A round would make it wait for the whole backoff.
	}
	s.writes.parked[t.Key] = ticketRow{Ticket: t, account: account}
	if !slices.Contains(a.Waiting, t.Need) {
		a.Waiting = append(a.Waiting, t.Need)
		s.modify(account) // Saving it tells the waiting intents why.
	}
	if a.Queues != nil && a.includeInQueues(t) {
		s.modify(account)
	}
}

// Write stores the session's decisions in its transaction.
func (s *Session) Write(ctx context.Context, tx pgx.Tx) error {
	batch := &pgx.Batch{}
	for name := range s.changed {
		s.accounts[name].queueSave(batch, s.d.serves(name))
	}
	s.writes.queue(batch, s.d.flights.Positions())
	if batch.Len() > 0 {
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return fmt.Errorf("storing the dispatcher's decisions: %w", err)
		}
	}
	txn.OnCommit(ctx, func() {
		for _, t := range slices.Concat(slices.Collect(maps.Values(s.writes.parked)), s.writes.reclassified) {
			s.d.rewind(t)
		}
	})
	return jobs.InsertParams(ctx, tx, s.d.cfg.River, s.writes.jobs)
}
