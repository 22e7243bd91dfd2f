package purchase

import (
	"slices"
	"time"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/machine"
)

// joinFailover is where failover joins a purchase. An attempt never changes its account. If the order provably has
// no label and might prefer another choice, joinFailover returns false, and the job goes to [router.choose] first.
func joinFailover(c *intent.Claim, pass *Pass) (choiceSettled bool) {
	choices := c.Order.Choices
	if choices == nil {
		return true
	}
	if pass.quotes != nil && c.Before.Calls == 0 {
		c.Before.Unranked = true // A choice that had no price can be quoted now.
	}
	usable := !choices.CurrentDropped() || choices.Unranked // Ranking buys nothing, and replaces the current choice.
	return !c.Before.MayMove() || usable && (pass.routed || choices.AtFirst(c.Before))
}

// choose moves an order that provably has no label to its best available choice, and asks for its next step there.
func (r *router) choose(a *applicant) routed {
	to, sells := r.prefer(a)
	switch {
	case to == requote, a.Order.Choices.Unranked && sells:
		return r.askForQuotes(a)
	case a.Order.Choices.Unranked:
		// Ranking during a pause or an outage of all choices would leave them without prices.
		return r.park(a, a.Order.Carrier)
	default:
		return r.askForStep(a, r.move(a, to))
	}
}

// requote stands for a choice that must be quoted before the order can decide.
const requote = -1

// prefer returns the index of the choice that the order should use, and false if none can sell now. It also tells
// the order's ticket which accounts to watch.
func (r *router) prefer(a *applicant) (int, bool) {
	all := a.Order.Choices
	var names []string
	var indexes []int
	for _, c := range all.Unpriced(a.Progress) { // Any of them may be the cheapest.
		if a.wakeBy(c.RequoteAt); c.QuoteDue(a.Progress.Now) {
			names, indexes = append(names, c.Carrier), append(indexes, requote)
		}
	}
	route := all.Route()
	for _, i := range route {
		names, indexes = append(names, all.List[i].Carrier), append(indexes, i)
	}
	for _, name := range names {
		if account, known := a.worker.Accounts[name]; known && !account.gateDown() && !slices.Contains(a.ticket.Route, name) {
			a.ticket.Route = append(a.ticket.Route, name)
		}
	}
	if i, ok := policy.Prefer(names, a.Order.Class, func(name string) policy.Standing { return r.standing(a, name) }); ok {
		return indexes[i], true
	}
	if all.CurrentDropped() && len(route) > 0 {
		return route[0], false
	}
	return all.Current, false
}

// move makes a choice current. It reports whether the order has moved in order to be that account's trial purchase.
func (r *router) move(a *applicant, to int) (trial bool) {
	all := a.Order.Choices
	if to == all.Current {
		return false
	}
	unavailable := func(name string) machine.Reason { return machine.Reason(r.standing(a, name).Reason) }
	conclusion, ok := machine.ConcludeMove(a.Progress, columns.Values(all.List, (*failover.Choice).Summary), all.Current, to, unavailable)
	if !ok {
		return false
	}
	next := all.Moved(to, a.Progress.Spent())
	r.conclude(a, conclusion, next)
	choice := next.List[to]
	a.Order.Choices, a.Order.Carrier, a.Order.Request, a.Order.RemoteID = next, choice.Carrier, []byte(choice.Request), ""
	a.Progress.NotBefore = time.Time{}
	return r.standing(a, choice.Carrier).Trial
}
