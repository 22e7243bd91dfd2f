package purchase

import (
	"cmp"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
)

// joinRestore is where a restore joins a purchase. The restored database may have lost the record of a call, so the
// call that looks like an order's first may be its second. The first claim after a restore therefore assumes an open
// call, and the usual rules for open calls do the rest. That works because carrier keys and references are derived
// from the order, and so are the same again.
//
// An order with several choices carries the assumed call from one to the next, until each has been looked up.
func (s *Service) joinRestore(c *intent.Claim, row *intent.Row, pass *Pass) {
	cleared, planner := row.Recovery.Cleared, s.Planner.Load()
	if row.Recovery.Unasked() && planner != nil {
		c.Restore.Ask, c.Restore.AskSince = planner.Askable(c.Order.Carrier), row.Recovery.AskSince
		c.Before.Unasked, c.Before.QuestionThrottles = len(c.Restore.Ask) > 0, row.Recovery.Throttles
	}
	if row.Recovery.Unmet() {
		addSkipped(c, slices.Concat(row.Recovery.Skipped, formerChoices(&c.Order, row.Recovery.Since)))
		// A recovery's checks begin with the claim, so a job must not wait for them before it claims.
		assumeCall(c, row, pass.twoSteps(), planner != nil && !pass.preview)
		cleared = nil
	}
	if !c.Before.Restored {
		return
	}
	for i, choice := range c.Order.Choices.All() {
		// An order never returns to a choice that it had dropped before the backup.
		if i != c.Order.Choices.Current && (choice.Dropped == "" || choice.Skipped) && !slices.Contains(cleared, i) {
			c.Restore.Suspects = append(c.Restore.Suspects, i)
		}
	}
	_, elsewhere := splitSuspects(c)
	c.Before.Elsewhere = len(elsewhere) > 0
	c.Restore.Found = row.Recovery.Found
	c.Before.Located = c.Restore.Found != nil && !usesAccount(&c.Order, c.Restore.Found[0])
}

// formerChoices returns the choices that the order's method may have had when the order was first sent. Nothing records
// a method's history, so they include every account that the caller may use. An order that was accepted before the loss
// began still has its original choices.
func formerChoices(o *intent.Order, lostSince time.Time) (former []failover.Skipped) {
	if o.Choices == nil || o.CreatedAt.Before(lostSince) {
		return nil
	}
	for _, account := range o.Choices.Unlisted {
		former = append(former, failover.Skipped{Carrier: account, Service: o.Shipment.Service, Reason: machine.NotInMethod})
	}
	return former
}

// addSkipped adds choices at which the order cannot buy now, but may have bought under an earlier release or method.
func addSkipped(c *intent.Claim, skipped []failover.Skipped) {
	if o := &c.Order; len(skipped) > 0 {
		o.Choices = o.Choices.WithSkipped(skipped, failover.Choice{Carrier: o.Carrier, Request: string(o.Request)}, o.Shipment)
		c.Before.HasChoices, c.Restore.AddsChoices = true, true
	}
}

// assumeCall adds a call that may have been made after the backup. It counts as a call under the present lease,
// because a worker of the original database may still be sending it. checks is true if the recovery looks up the
// parcel's other versions.
func assumeCall(c *intent.Claim, row *intent.Row, twoSteps, checks bool) {
	p, caps := &c.Before, c.Account.Caps
	// A lookup by reference is better proof than the key, because the parcel may have been ordered under another key.
	// The key is no proof at all if the call may have had a later generation of it, or another prepared shipment.
	p.WithKey = caps.Key != nil && caps.Lookup == nil && !machine.ReplaysFailures(caps) && !twoSteps &&
		c.Order.Choices == nil && (p.OpenCalls == 0 || p.WithKey)
	if p.OpenCalls == 0 {
		p.Account = c.Account.Number
	}
	p.Calls++
	p.OpenCalls++
	if since := row.Recovery.Since; p.FirstCalledAt.IsZero() || since.Before(p.FirstCalledAt) {
		p.FirstCalledAt = since
	}
	p.LastCallUntil = row.LeaseEnd
	if caps.Lookup != nil {
		p.LastCallUntil = row.LeaseEnd.Add(caps.Lookup.QuietPeriod())
	}
	p.EmptyLookups, p.Restored = 0, true
	p.Undecided, p.Locating = p.Undecided || checks, p.Locating || checks
	c.Order.RemoteID = "" // The call may have bought another prepared shipment than the backup knows of.
	c.Restore.Assumed = &recovery.Enrolment{
		IntentID: c.Lease.IntentID, Recovery: row.Recovery.Recovery, Calls: p.Calls - p.Unbegun, ByKey: p.WithKey, Checked: checks,
	}
}

func usesAccount(o *intent.Order, account string) bool {
	return o.Carrier == account || slices.ContainsFunc(o.Choices.All(), func(c failover.Choice) bool { return c.Carrier == account })
}

// splitSuspects returns the suspects at the current account, which one lookup covers, and those at other accounts.
func splitSuspects(c *intent.Claim) (here, elsewhere []int) {
	for _, i := range c.Restore.Suspects {
		if c.Order.Choices.List[i].Carrier == c.Order.Carrier {
			here = append(here, i)
		} else {
			elsewhere = append(elsewhere, i)
		}
	}
	return here, elsewhere
}

// moveAssumedCall takes the assumed call to the account at which a recovery's check has found its label, or else to
// the order's next choice.
func (a *Attempt) moveAssumedCall() machine.Conclusion {
	if !a.Before.Located {
		return a.lookElsewhere(machine.Conclusion{}, false)
	}
	to := failover.Choice{Carrier: a.Restore.Found[0], Request: string(a.Order.Request)}
	a.relocation = &intent.Relocation{To: to, Account: a.Restore.Found[1]}
	if a.Order.Choices != nil {
		next := a.Order.Choices.Clone()
		next.Current, next.List = len(next.List), append(next.List, to)
		a.relocation.Choices = next
	}
	return machine.ConcludeRelocated(machine.Conclusion{}, to.Summary())
}

// followAssumedCall revises the conclusion of a lookup if the assumed call belongs to another choice. That is the
// case if the lookup has found that choice's service, and it may be the case if the lookup has found nothing.
func (a *Attempt) followAssumedCall(lookup machine.Conclusion, found []carrier.Label) machine.Conclusion {
	ordered := a.Order.Shipment.Service
	sold := func(service string) bool {
		return slices.ContainsFunc(found, func(l carrier.Label) bool { return cmp.Or(l.Service, ordered) == service })
	}
	here, _ := splitSuspects(a.Claim)
	other := slices.IndexFunc(here, func(i int) bool { return sold(a.Order.Choices.List[i].Summary().Service) })
	switch {
	case other >= 0 && !sold(ordered):
		return a.relocate(machine.Conclusion{}, here[other])
	case lookup.Reason == machine.LookElsewhere:
		return a.lookElsewhere(lookup, true)
	default:
		return lookup
	}
}

// lookElsewhere moves the assumed call to the next account that may have received it. If ruledOut is true, the
// current account has not. Accounts with lookups come first, because only they can be ruled out. Then comes the account at
// which a recovery's search has found the label.
func (a *Attempt) lookElsewhere(lookup machine.Conclusion, ruledOut bool) machine.Conclusion {
	here, elsewhere := splitSuspects(a.Claim)
	account := func(i int) (Account, bool) {
		account, known := a.worker.Accounts[a.Order.Choices.List[i].Carrier]
		return account, known
	}
	next := slices.IndexFunc(elsewhere, func(i int) bool {
		account, known := account(i)
		return known && FindsByReference(account)
	})
	if found := a.Restore.Found; next < 0 && found != nil {
		next = slices.IndexFunc(elsewhere, func(i int) bool { _, known := account(i); return known && a.Order.Choices.List[i].Carrier == found[0] })
	}
	if next < 0 && ruledOut {
		next = slices.IndexFunc(elsewhere, func(i int) bool { _, known := account(i); return known })
	}
	switch {
	case next < 0 && ruledOut:
		return machine.ConcludeUnlocated(lookup, carrier.Capabilities{})
	case next < 0:
		return machine.ConcludeUnlocated(lookup, a.Account.Caps)
	}
	conclusion := a.relocate(lookup, elsewhere[next])
	if ruledOut {
		a.relocation.Cleared = append(here, a.Order.Choices.Current)
	}
	return conclusion
}

func (a *Attempt) relocate(lookup machine.Conclusion, to int) machine.Conclusion {
	next := a.Order.Choices.Clone()
	next.Current = to
	choice := next.List[to]
	a.relocation = &intent.Relocation{To: choice, Account: a.worker.Accounts[choice.Carrier].Carrier.Account(), Choices: next}
	return machine.ConcludeRelocated(lookup, choice.Summary())
}
