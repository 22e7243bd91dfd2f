package outbox

import (
	"errors"
	"slices"
	"time"

	"github.com/riverqueue/river"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/machine"
)

const (
	// reconsiderEvery is how often an order decides again while it waits for something that it might do
	// without: a Retry-After of its own if it has an alternative, or a repeat if it could use a lookup.
	reconsiderEvery = 5 * time.Second

	// reconsiderSeldom applies to repeats during an outage, when there can be thousands.
	reconsiderSeldom = time.Minute
)

// router decides for the jobs of one admission transaction.
type router struct {
	outbox  *Outbox
	session *dispatch.Session

	// lost is true if the database may have lost commits.
	lost bool

	// removed lists the removed accounts. It is read only if an order needs an account that this worker lacks.
	removed []string

	// concluded collects the withdrawals and moves.
	concluded []completeItem
}

// applicant is one job and its intent, whose key is locked.
type applicant struct {
	admitItem
	claimRow

	ticket dispatch.Ticket
}

// wakeBy ends the order's parking at the given time at the latest, unless that has passed.
func (a *applicant) wakeBy(t time.Time) {
	if t.After(a.progress.Now) && (a.ticket.WakeAt.IsZero() || t.Before(a.ticket.WakeAt)) {
		a.ticket.WakeAt = t
	}
}

func (r *router) admit(it admitItem, row claimRow) admitted {
	a := &applicant{admitItem: it, claimRow: row, ticket: dispatch.Ticket{
		Key:   dispatch.Key{Kind: it.job.Args.Kind(), ID: it.job.Args.IntentID},
		Work:  policy.Work{Need: policy.Purchase, Class: row.order.class, Caller: row.owner.caller, Since: dispatch.OrderedAt(it.job.Args.IntentID, row.order.createdAt)},
		JobID: it.job.ID, Retries: retries(it.job), Holder: it.holder, IdemKey: row.owner.key,
	}}
	a.wakeBy(row.progress.BuyBy)
	result := r.decide(a)
	result.carrier = a.order.carrier
	if !errors.Is(result.result, dispatch.Parked) && (result.pass == nil || result.pass.permit == nil) {
		r.session.Dismiss(a.ticket)
	}
	return result
}

func (r *router) decide(a *applicant) admitted {
	if a.keyState != "started" || a.settledBy == SettledByPerson {
		return admitted{}
	}
	if wait := a.leaseEnd.Sub(a.progress.Now); wait > 0 {
		return admitted{result: river.JobSnooze(wait)}
	}
	// After a restore, only a claim can tell whether a call is open.
	certain := !r.lost && !a.loss.unmet()
	if concl, ok := machine.ConcludeIdle(a.progress); ok && certain && a.progress.State == Pending {
		r.conclude(a, concl, nil)
		return admitted{ended: &concl}
	}
	if _, known := a.buyer.accounts[a.order.carrier]; !known {
		return r.admitUnknown(a, certain)
	}
	if r.outbox.lineage.Lost() {
		a.wakeBy(a.progress.Now.Add(time.Second)) // Nothing is woken before the recovery begins.
		return r.park(a, a.order.carrier)
	}
	trial := false
	if a.order.choices != nil && a.progress.MayMove() && certain {
		to, sells := r.prefer(a)
		switch {
		case to == requote, a.order.choices.Unranked && sells:
			return r.admitQuotes(a)
		case a.order.choices.Unranked:
			// Ranking during a pause or an outage of all choices would leave them without prices.
			return r.park(a, a.order.carrier)
		}
		trial = r.move(a, to)
	}
	return r.admitStep(a, trial)
}

func (r *router) conclude(a *applicant, concl machine.Conclusion, next *choices) {
	r.concluded = append(r.concluded, completeItem{
		lease: lease{intentID: a.ticket.ID, slot: a.owner}, order: a.order, conclusion: concl, choices: next, jobID: a.job.ID,
	})
}

func (r *router) park(a *applicant, account string) admitted {
	r.session.Park(account, a.ticket)
	return admitted{result: dispatch.Parked}
}

// standing is an account's standing with this order and this worker.
func (r *router) standing(a *applicant, name string) policy.Standing {
	s := r.session.Standing(name, a.ticket)
	account, known := a.buyer.accounts[name]
	switch {
	case !known:
		return policy.Standing{Reason: policy.NotConfigured, Silent: true}
	case account.gateDown():
		return policy.Standing{Reason: policy.CarrierDown, Silent: true}
	}
	s.Trial = s.Trial && !a.buyer.crowded(a.job, name)
	return s
}

// requote stands for a choice that must be quoted before the order can decide.
const requote = -1

// prefer returns the index of the choice that the order should use, and false if none can sell now. It
// also tells the order's ticket which accounts to watch.
func (r *router) prefer(a *applicant) (int, bool) {
	all := a.order.choices
	var names []string
	var indexes []int
	for _, c := range all.unpriced(a.progress) { // Any of them may be the cheapest.
		if a.wakeBy(c.RequoteAt); c.quoteDue(a.progress.Now) {
			names, indexes = append(names, c.Carrier), append(indexes, requote)
		}
	}
	route := all.route()
	for _, i := range route {
		names, indexes = append(names, all.List[i].Carrier), append(indexes, i)
	}
	for _, name := range names {
		if account, known := a.buyer.accounts[name]; known && !account.gateDown() && !slices.Contains(a.ticket.Route, name) {
			a.ticket.Route = append(a.ticket.Route, name)
		}
	}
	if i, ok := policy.Prefer(names, func(name string) policy.Standing { return r.standing(a, name) }); ok {
		return indexes[i], true
	}
	if all.dropped() && len(route) > 0 {
		return route[0], false
	}
	return all.Current, false
}

// move makes a choice current. It reports whether the order has moved in order to be that account's
// trial purchase.
func (r *router) move(a *applicant, to int) (trial bool) {
	all := a.order.choices
	if to == all.Current {
		return false
	}
	unavailable := func(name string) Reason { return Reason(r.standing(a, name).Reason) }
	concl, ok := machine.ConcludeMove(a.progress, columns.Values(all.List, (*storedChoice).choice), all.Current, to, unavailable)
	if !ok {
		return false
	}
	next := all.moved(to, a.progress.Spent())
	r.conclude(a, concl, next)
	choice := next.List[to]
	a.order.choices, a.order.carrier, a.order.request, a.order.remoteID = next, choice.Carrier, []byte(choice.Request), ""
	a.progress.NotBefore = time.Time{}
	return r.standing(a, choice.Carrier).Trial
}

// admitStep asks for what the intent's next step needs. The claim plans that step again under its lease.
func (r *router) admitStep(a *applicant, trial bool) admitted {
	name, t := a.order.carrier, &a.ticket
	account, known := a.buyer.accounts[name]
	if !known { // The order has moved to its last choice.
		return admitted{result: river.JobSnooze(unknownCarrierWait)}
	}
	standing := r.standing(a, name)
	// An outage is waited out with repeats, which need no quiet period, unless the order could leave.
	held := standing.Reason != "" && standing.Reason != policy.Throttled && (standing.Reason != policy.CarrierDown || a.progress.HasFallback)
	c := r.outbox.preview(a.claimRow, account, held)
	open := c.before.OpenCalls > 0
	if open {
		t.Class = policy.Resolve
	}
	t.PriceClass = priceClass(a.order.request)
	if all := a.order.choices; all != nil {
		t.Quote = all.List[all.Current].Cents
	}
	lookup := account.Carrier.Capabilities().Lookup
	switch step := c.plan.Step; {
	case step == machine.WaitStep && c.plan.Reason != machine.AccountHeld:
		if a.progress.HasFallback && !open {
			return admitted{result: river.JobSnooze(min(c.plan.Delay, reconsiderEvery))}
		}
		return admitted{result: river.JobSnooze(c.plan.Delay)}
	case step == machine.LookupStep:
		// The lookup that can prove absence may continue to the call, unless that would wait for a slot.
		t.Need = r.purchaseNeed(a, open)
		if held || account.RequestsPerMinute > 0 || !c.before.LookupMayProve(*lookup, r.outbox.cfg.Policy) || !r.session.Allows(name, *t) {
			t.Need = policy.Request
		}
	case step == machine.CallStep, step == machine.PrepareStep, step == machine.WaitStep:
		t.Need = r.purchaseNeed(a, open)
		if open && lookup != nil && standing.Reason == "" {
			a.wakeBy(a.progress.Now.Add(reconsiderEvery))
		} else if open && lookup != nil {
			a.wakeBy(a.progress.Now.Add(reconsiderSeldom))
		}
	default:
		return admitted{pass: &pass{account: account, held: held, routed: true}}
	}
	var permit *dispatch.Permit
	switch {
	case a.buyer.crowded(a.job, name):
	case trial:
		permit = r.session.Take(name, *t)
	default:
		permit = r.session.Ask(name, *t)
	}
	if permit == nil {
		return r.park(a, name)
	}
	return admitted{pass: &pass{account: account, permit: permit, held: !permit.Purchase, routed: true}}
}

func (r *router) purchaseNeed(a *applicant, open bool) policy.Need {
	switch {
	case open && r.session.Reserved(a.order.carrier, a.ticket.ID):
		return policy.Repeat
	case a.progress.Calls > 0:
		return policy.Retry
	default:
		return policy.Purchase
	}
}
