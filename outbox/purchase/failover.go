package purchase

import (
	"slices"
	"time"

	"waybill/internal/columns"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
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
	var choices []failover.Choice
	var indexes []int
	for _, c := range all.Unpriced(a.Progress) { // Any of them may be the cheapest.
		if a.wakeBy(c.RequoteAt); c.QuoteDue(a.Progress.Now) {
			choices, indexes = append(choices, c), append(indexes, requote)
		}
	}
	route := all.Route()
	for _, i := range route {
		choices, indexes = append(choices, all.List[i]), append(indexes, i)
	}
	for _, c := range choices {
		switch _, known := a.worker.Accounts[c.Carrier]; {
		case r.session.SetsAside(c.Carrier, a.traitsAt(c)): // A round sees only that the account sells, and would keep waking the order.
			a.wakeBy(a.Progress.Now.Add(reconsiderInOutage))
		case known && !slices.Contains(a.ticket.Route, c.Carrier):
			a.ticket.Route = append(a.ticket.Route, c.Carrier)
		}
	}
	if i, ok := policy.Prefer(choices, a.Order.Class, func(c failover.Choice) policy.Standing { return r.standingOf(a, c) }); ok {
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
	unavailable := func(name string) machine.Reason {
		first := slices.IndexFunc(all.List, func(c failover.Choice) bool { return c.Carrier == name })
		return machine.Reason(r.standingOf(a, all.List[first]).Reason)
	}
	conclusion, ok := machine.ConcludeMove(a.Progress, columns.Values(all.List, (*failover.Choice).Summary), all.Current, to, unavailable)
	if !ok {
		return false
	}
	next := all.Moved(to, a.Progress.Spent())
	r.conclude(a, conclusion, next)
	choice := next.List[to]
	a.Order.Choices, a.Order.Carrier, a.Order.Request, a.Order.RemoteID = next, choice.Carrier, []byte(choice.Request), ""
	a.Progress.NotBefore = time.Time{}
	a.describeShipment()
	return r.standingOf(a, choice).Trial
}

func (r *router) standingOf(a *applicant, c failover.Choice) policy.Standing {
	return r.standing(a, c.Carrier, a.traitsAt(c))
}

// traitsAt returns the order's traits with the service of one of its choices.
func (a *applicant) traitsAt(c failover.Choice) policy.Traits {
	if c.Request == string(a.Order.Request) {
		return a.ticket.Traits
	}
	if _, known := a.choiceTraits[c.Request]; !known {
		a.choiceTraits[c.Request] = dispatch.TraitsOf(a.Key.Caller, readShipment([]byte(c.Request)))
	}
	return a.choiceTraits[c.Request]
}
