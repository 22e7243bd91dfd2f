package outbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/txn"
)

// After a restore, the call that looks like an intent's first may be its second. So the first claim
// counts a lost call, and the rules for open calls do the rest. Keys and references are derived from the
// order, so they are the same again. An order with several choices carries that call from one to the
// next until each has been looked up.

// loss is what recoveries say about one intent.
type loss struct{ recovery.Standing }

func (l loss) unmet() bool { return l.Unmet() }

// withLostCall counts a call that may have been made after the backup. It is treated like a call under
// the lease that ends at leaseEnd, because a worker of the lost database may still be sending it.
func withLostCall(row claimRow, p machine.Progress, it claimItem) machine.Progress {
	caps, since := it.caps, deref(row.loss.Since)
	// The reference is the better proof: the parcel may have been ordered under another key. A key is no
	// proof at all if the lost call may have had a later generation of it, or another preparation.
	p.WithKey = caps.Key != nil && caps.Lookup == nil && !machine.ReplaysFailures(caps) && !it.twoSteps &&
		row.order.choices == nil && (p.OpenCalls == 0 || p.WithKey)
	if p.OpenCalls == 0 {
		p.Account = it.account
	}
	p.Calls++
	p.OpenCalls++
	if p.FirstCalledAt.IsZero() || since.Before(p.FirstCalledAt) {
		p.FirstCalledAt = since
	}
	p.LastCallUntil = row.leaseEnd
	if caps.Lookup != nil {
		p.LastCallUntil = row.leaseEnd.Add(caps.Lookup.QuietPeriod())
	}
	p.EmptyLookups, p.Restored = 0, true
	p.Undecided, p.Locating = p.Undecided || it.checks, p.Locating || it.checks
	return p
}

// lostCall is a call that a claim counts because it may have been lost.
type lostCall struct {
	recovery.Enrolment

	progress machine.Progress
}

func queueLostCalls(batch *pgx.Batch, calls []lostCall) {
	if len(calls) == 0 {
		return
	}
	batch.Queue(`
		UPDATE label_intents AS i
		SET attempts = i.attempts + $7, calls = i.calls + 1, open_calls = i.open_calls + 1, empty_lookups = 0,
			recovery_id = t.recovery_id, first_called_at = t.first, last_call_until = t.until,
			called_account = t.account, called_options = NULL, called_with_key = t.with_key, remote_id = NULL
		FROM unnest($1::uuid[], $2::bigint[], $3::timestamptz[], $4::timestamptz[], $5::text[], $6::boolean[])
			AS t (intent_id, recovery_id, first, until, account, with_key)
		WHERE i.intent_id = t.intent_id AND i.finished_at IS NULL
			AND i.recovery_id IS DISTINCT FROM t.recovery_id`,
		columns.Values(calls, func(c *lostCall) uuid.UUID { return c.IntentID }),
		columns.Values(calls, func(c *lostCall) int64 { return c.Recovery }),
		columns.Values(calls, func(c *lostCall) time.Time { return c.progress.FirstCalledAt }),
		columns.Values(calls, func(c *lostCall) time.Time { return c.progress.LastCallUntil }),
		columns.Values(calls, func(c *lostCall) string { return c.progress.Account }),
		columns.Values(calls, func(c *lostCall) bool { return c.progress.WithKey }),
		recovery.LostAttempts,
	).Exec(txn.Exactly("counting calls that may have been lost", len(calls)))
	for _, c := range calls {
		c.Queue(batch)
	}
}

// meetLosses records that an operator has decided about an intent, knowing of every recovery so far.
func meetLosses(ctx context.Context, tx pgx.Tx, id uuid.UUID) error {
	_, err := tx.Exec(ctx, `
		UPDATE label_intents
		SET recovery_id = (SELECT max(recovery_id) FROM recoveries)
		WHERE intent_id = $1 AND EXISTS (SELECT FROM recoveries)`, id)
	if err != nil {
		return fmt.Errorf("recording the recoveries that a settlement covers: %w", err)
	}
	return nil
}

// suspects returns the other choices that may have received the lost call. An order never returns to a
// choice that it had dropped before the backup.
func (c *choices) suspects(cleared []int) (indexes []int) {
	for i, choice := range deref(c).List {
		if i != c.Current && choice.Dropped == "" && !slices.Contains(cleared, i) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// relocation moves a lost call to another account or choice.
type relocation struct {
	to      storedChoice
	account string

	// choices are the order's afterwards, or nil if it has only one.
	choices *choices

	// cleared are the choices that a lookup has just ruled out.
	cleared []int
}

// names reports whether one of the order's choices uses the account.
func (o *order) names(account string) bool {
	return o.carrier == account || slices.ContainsFunc(deref(o.choices).List, func(c storedChoice) bool { return c.Carrier == account })
}

// moveLostCall takes the lost call to the account at which a check has found its label, or else to the
// order's next choice.
func (a *attempt) moveLostCall() machine.Conclusion {
	if !a.before.Located {
		return a.lookElsewhere(machine.Conclusion{}, false)
	}
	to := storedChoice{Carrier: a.found[0], Request: string(a.order.request)}
	a.relocation = &relocation{to: to, account: a.found[1]}
	if a.order.choices != nil {
		next := a.order.choices.clone()
		next.Current, next.List = len(next.List), append(next.List, to)
		a.relocation.choices = next
	}
	return machine.ConcludeRelocated(machine.Conclusion{}, to.choice())
}

// sameAccount returns the suspects at the current choice's account, which one lookup covers, and the rest.
func (c *claimed) sameAccount() (here, elsewhere []int) {
	for _, i := range c.suspects {
		if c.order.choices.List[i].Carrier == c.order.carrier {
			here = append(here, i)
		} else {
			elsewhere = append(elsewhere, i)
		}
	}
	return here, elsewhere
}

// otherService returns the suspect at this account whose service a lookup has found in place of the
// current one.
func (a *attempt) otherService(ship carrier.Shipment, found []carrier.Label) (int, bool) {
	sold := func(service string) bool {
		return slices.ContainsFunc(found, func(l carrier.Label) bool { return cmp.Or(l.Service, ship.Service) == service })
	}
	here, _ := a.sameAccount()
	i := slices.IndexFunc(here, func(i int) bool { return sold(a.order.choices.List[i].choice().Service) })
	if i < 0 || sold(ship.Service) {
		return 0, false
	}
	return here[i], true
}

// lookElsewhere moves the lost call to the next account that may have received it. If absent is true, the
// current account is ruled out. Accounts with lookups come first, because any other ends in manual review.
func (a *attempt) lookElsewhere(looked machine.Conclusion, absent bool) machine.Conclusion {
	here, elsewhere := a.sameAccount()
	account := func(i int) (Account, bool) {
		account, known := a.accounts[a.order.choices.List[i].Carrier]
		return account, known
	}
	next := slices.IndexFunc(elsewhere, func(i int) bool {
		account, known := account(i)
		return known && account.findsByReference()
	})
	if next < 0 && absent {
		next = slices.IndexFunc(elsewhere, func(i int) bool { _, known := account(i); return known })
	}
	switch {
	case next < 0 && absent:
		return machine.ConcludeUnlocated(looked, carrier.Capabilities{})
	case next < 0:
		return machine.ConcludeUnlocated(looked, a.outbox.capabilities(a.account.Carrier))
	}
	concl := a.relocate(looked, elsewhere[next])
	if absent {
		a.relocation.cleared = append(here, a.order.choices.Current)
	}
	return concl
}

func (a *attempt) relocate(looked machine.Conclusion, to int) machine.Conclusion {
	choice := a.order.choices.List[to]
	a.relocation = &relocation{to: choice, account: a.accounts[choice.Carrier].Carrier.Account(), choices: a.order.choices.clone()}
	a.relocation.choices.Current = to
	return machine.ConcludeRelocated(looked, choice.choice())
}

// queue makes the other choice current, with the lost call as its only open one. It must follow the
// batch's other changes to the intent.
func (r *relocation) queue(batch *pgx.Batch, it *completeItem) {
	batch.Queue(`
		UPDATE label_intents
		SET choices = $2, carrier = $3, request = $4, called_account = $5, called_options = NULL, called_with_key = false,
			open_calls = 1, empty_lookups = 0, remote_id = NULL, not_before = NULL, key_generation = key_generation + 1
		WHERE intent_id = $1 AND open_calls > 0`, it.lease.intentID, r.choices, r.to.Carrier, r.to.Request, r.account,
	).Exec(txn.Exactly("moving a lost call", 1))
	recovery.QueueCleared(batch, it.lease.intentID, r.cleared)
}
