package purchase

import (
	"encoding/json/v2"
	"errors"
	"time"

	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

const (
	// reconsiderEvery is how often an order decides again while it waits for something that it might do without: its
	// own Retry-After if it has an alternative, or a repeat if it could use a lookup.
	reconsiderEvery = 5 * time.Second

	// reconsiderInOutage applies to repeats during an outage, when there can be thousands.
	reconsiderInOutage = time.Minute

	// UnknownAccountWait postpones a job whose account is not configured here. Another worker may have it.
	UnknownAccountWait = 30 * time.Second
)

// router decides for the jobs of one routing transaction.
type router struct {
	*Service

	session *dispatch.Session

	// lostCommits is true if the database may have lost commits.
	lostCommits bool

	// removed lists the removed accounts. It is read only if an order needs an account that this worker lacks.
	removed []string

	// concluded collects the withdrawals and moves.
	concluded []intent.Result
}

// applicant is one job and its intent, whose key is locked.
type applicant struct {
	routeRequest
	*intent.Row

	ticket   dispatch.Ticket
	decision *routed

	// choiceTraits caches the traits by request, because decoding one prolongs the account's lock.
	choiceTraits map[string]policy.Traits
}

func newApplicant(req routeRequest, row *intent.Row, decision *routed) *applicant {
	id := req.job.Args.IntentID
	a := &applicant{routeRequest: req, Row: row, decision: decision, choiceTraits: map[string]policy.Traits{}, ticket: dispatch.Ticket{
		Key:   ticketKey(&id),
		Work:  policy.Work{Need: policy.Purchase, Class: row.Order.Class, Caller: row.Key.Caller, Since: dispatch.OrderedAt(id, row.Order.CreatedAt)},
		JobID: req.job.ID, Retries: Failures(req.job), Holder: req.holder, IdemKey: row.Key.Name,
	}}
	a.wakeBy(row.Progress.BuyBy)
	a.describeShipment()
	return a
}

// describeShipment tells the ticket what the order asks of its current account.
func (a *applicant) describeShipment() {
	ship := readShipment(a.Order.Request)
	a.ticket.PriceClass, a.ticket.Traits = priceClass(ship), dispatch.TraitsOf(a.Key.Caller, ship)
}

func readShipment(request []byte) *carrier.Shipment {
	var ship carrier.Shipment
	_ = json.Unmarshal(request, &ship) // An unreadable request is never sent.
	return &ship
}

// wakeBy ends the order's parking at the given time at the latest, unless that time has passed.
func (a *applicant) wakeBy(t time.Time) {
	if t.After(a.Progress.Now) {
		a.ticket.WakeBy(t)
	}
}

// route decides for one job, and removes its ticket unless the job is parked or gets a permit.
func (r *router) route(a *applicant) routed {
	d := r.decide(a)
	d.account = a.Order.Carrier
	if !errors.Is(d.result, dispatch.Parked) && (d.pass == nil || d.pass.Permit == nil) {
		r.session.Dismiss(a.ticket)
	}
	return d
}

func (r *router) decide(a *applicant) routed {
	if !a.NeedsJob() {
		return routed{}
	}
	if wait := a.LeaseEnd.Sub(a.Progress.Now); wait > 0 {
		return routed{result: river.JobSnooze(wait)}
	}
	_, known := a.worker.Accounts[a.Order.Carrier]
	if !known {
		a.Recovery.AskSince = time.Time{} // A withdrawal must not wait for an account that may never return.
	}
	if conclusion, ok := a.Withdrawal(); ok && !r.lostCommits && a.Progress.State == machine.Pending {
		r.conclude(a, conclusion, nil)
		return routed{ended: &conclusion}
	}
	// After a restore, only a claim can tell whether a call is open.
	mayMove := a.Progress.MayMove() && !r.lostCommits && !a.Recovery.Unmet()
	switch {
	case !known:
		return r.routeUnknown(a, mayMove)
	case r.cfg.Lineage.Lost():
		a.wakeBy(a.Progress.Now.Add(time.Second)) // Nothing is woken before the recovery begins.
		return r.park(a, a.Order.Carrier)
	case a.Order.Choices != nil && mayMove:
		return r.choose(a)
	default:
		return r.askForStep(a, false)
	}
}

func (r *router) conclude(a *applicant, conclusion machine.Conclusion, next *failover.Choices) {
	result := a.Result(conclusion)
	result.Choices, result.JobID = next, a.job.ID
	r.concluded = append(r.concluded, result)
}

func (r *router) park(a *applicant, account string) routed {
	r.session.Park(account, a.ticket)
	return routed{result: dispatch.Parked}
}

// standing returns whether an account can serve this order in this worker.
func (r *router) standing(a *applicant, name string, traits policy.Traits) policy.Standing {
	t := a.ticket
	t.Traits = traits
	s := r.session.Standing(name, t)
	if _, known := a.worker.Accounts[name]; !known {
		return policy.Standing{Reason: policy.NotConfigured, Silent: true}
	}
	s.Trial = s.Trial && !a.worker.crowded(a.job, name) && (s.Reason != policy.CarrierDown || !a.Progress.NextCallIsLast(r.cfg.Policy))
	return s
}

// preview returns the plan that a claim would make now.
func (s *Service) preview(stored *intent.Row, account Account, held bool) *intent.Claim {
	row := *stored
	c := &intent.Claim{Account: s.describe(account), Order: row.Order, Before: row.Progress}
	c.Before.Held, row.LeaseEnd = held, row.Progress.Now.Add(s.cfg.Leases.Of(c.Account.ID))
	s.plan(c, &row, &Pass{Account: account, preview: true})
	return c
}

// askForStep asks the dispatcher for what the intent's next step needs. The claim plans that step again under its
// lease. trial is true if the order is to test whether its account works again.
func (r *router) askForStep(a *applicant, trial bool) routed {
	name, t := a.Order.Carrier, &a.ticket
	account, known := a.worker.Accounts[name]
	if !known { // The order has moved to its last choice.
		return routed{result: river.JobSnooze(UnknownAccountWait)}
	}
	standing := r.standing(a, name, t.Traits)
	// During an outage an open call is repeated rather than looked up, because a repeat needs no quiet period.
	// The exception is an order that could use another choice.
	held := standing.Reason != "" && standing.Reason != policy.Throttled && (standing.Reason != policy.CarrierDown || a.Progress.HasFallback)
	c := r.preview(a.Row, account, held)
	_, withdrawn := machine.ConcludeIdle(c.Before)
	open, lookup := c.Before.OpenCalls > 0, c.Account.Caps.Lookup
	lastCall := lookup != nil && c.Before.NextCallIsLast(r.cfg.Policy)
	if open {
		t.Class = policy.Resolve
	}
	if all := a.Order.Choices; all != nil {
		t.Quote = all.List[all.Current].Cents
	}
	switch step := c.Plan.Step; {
	case step == machine.WaitStep && c.Plan.Reason != machine.AccountHeld:
		if a.Progress.HasFallback && !open {
			return routed{result: river.JobSnooze(min(c.Plan.Delay, reconsiderEvery))}
		}
		return routed{result: river.JobSnooze(c.Plan.Delay)}
	case step == machine.LookupStep:
		// The lookup that can prove absence may continue to the call, unless that would wait, be a trial or be the order's last.
		t.Need = r.purchaseNeed(a, open)
		if standing.Reason != "" || account.RequestsPerMinute > 0 || lastCall || !c.Before.LookupMayProve(*lookup, r.cfg.Policy) || !r.session.Allows(name, *t) {
			t.Need = policy.Request
		}
	case step == machine.ProveStep, step == machine.AskStep && withdrawn:
		t.Need = policy.Request
	case step == machine.CallStep, step == machine.PrepareStep, step == machine.AskStep, step == machine.WaitStep:
		t.Need = r.purchaseNeed(a, open)
		if open && lookup != nil && standing.Reason == "" {
			a.wakeBy(a.Progress.Now.Add(reconsiderEvery))
		} else if open && lookup != nil {
			a.wakeBy(a.Progress.Now.Add(reconsiderInOutage))
		} else if lastCall {
			// A round would wake the order for every trial at its other choices, so the order checks those choices on a timer.
			t.Need, t.Route, trial = policy.LastCall, nil, false
			if a.Progress.HasFallback {
				a.wakeBy(a.Progress.Now.Add(reconsiderEvery))
			}
		}
	default:
		return routed{pass: &Pass{Account: account, held: held, routed: true}}
	}
	var permit *dispatch.Permit
	switch {
	case a.worker.crowded(a.job, name):
	case trial:
		permit = r.session.Take(name, *t)
	default:
		permit = r.session.Ask(name, *t)
	}
	if permit == nil {
		return r.park(a, name)
	}
	return routed{pass: &Pass{Account: account, Permit: permit, held: !permit.Purchase, routed: true}}
}

func (r *router) purchaseNeed(a *applicant, open bool) policy.Need {
	switch {
	case open && r.session.Reserved(a.Order.Carrier, a.ticket.ID):
		return policy.Repeat
	case a.Progress.Calls > 0:
		return policy.Retry
	default:
		return policy.Purchase
	}
}
