package purchase

import (
	"context"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
)

// judge concludes a call or a preparation, and keeps its verdict on the account for the dispatcher.
func (a *Attempt) judge(ctx context.Context, before machine.Progress, res carrier.Result, preparation bool) machine.Conclusion {
	report := &a.pass.report
	if a.pass.Permit.Trial {
		before.Blame = machine.BlameAccount
	}
	evidence := a.weigh(context.WithoutCancel(ctx), before, res, preparation)
	if evidence == machine.BlameOrder && a.pass.Permit.Degraded { // A partial outage lets some sales and quotes through.
		evidence = machine.BlameUnknown
	}
	if evidence != machine.BlameUnknown {
		before.Blame = evidence
	}
	c := machine.ConcludeCall(before, res, a.Account.Caps, a.cfg.Policy)
	if c.Reason == machine.RefusedRepeatedly {
		res.AccountFault = "" // The order was the cause.
	}
	report.Result, report.Verdict, report.Traits = res, verdict(res, &c), traitsOf(a.Claim)
	report.Unclear, report.WorksForOthers = res.AboutOrder && !res.Outage && c.Streak.Count == 1, evidence == machine.BlameOrder
	if evidence == machine.BlameAccount && res.AboutOrder {
		report.Verdict = policy.Failed
	}
	return c
}

func traitsOf(c *intent.Claim) policy.Traits {
	return dispatch.TraitsOf(c.Lease.Key.Caller, &c.Order.Shipment)
}

// weigh gathers evidence about the cause of a failure, if the order's fate depends on it.
func (a *Attempt) weigh(ctx context.Context, before machine.Progress, res carrier.Result, preparation bool) machine.Blame {
	switch {
	case machine.Unclear(res) && res.Outage && !a.hasPersisted(ctx, res):
		return machine.BlameAccount
	case before.AwaitsBlame(res):
		return a.investigate(ctx, preparation && res.AboutOrder)
	case before.Blame == machine.BlameUnknown && before.Spent() >= policy.DownAfter && res.Outcome != carrier.Bought && !machine.Unclear(res):
		// One or two orders do not trip the breaker, but must outlast an outage too.
		if sold, _, _ := a.pass.Permit.SoldSince(ctx, before.LastCallUntil); !sold {
			return machine.BlameAccount
		}
	}
	return machine.BlameUnknown
}

// hasPersisted reports whether the order first got this response so long ago that the order itself may be the cause.
func (a *Attempt) hasPersisted(ctx context.Context, res carrier.Result) (persisted bool) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err := a.cfg.Txn.DB.QueryRow(ctx, `
		SELECT coalesce(min(recorded_at) <= now() - $4::interval, false) FROM carrier_calls
		WHERE intent_id = $1 AND carrier_code = $2 AND regexp_replace(carrier_message, $5, '#', 'g') = regexp_replace($3, $5, '#', 'g')`,
		a.Lease.IntentID, res.Code, res.Message, machine.LonePatience, machine.VaryingWord).Scan(&persisted)
	return err == nil && persisted
}

// Health is what a result says about the carrier. Problems with one order count as refusals, so that they stop no others.
func Health(res carrier.Result) carrier.Outcome {
	if res.AboutOrder || res.Code == carrier.CodeOverPrice || res.Code == carrier.CodePaidButFailed && !res.Outage {
		return carrier.Rejected
	}
	return res.Outcome
}

func verdict(res carrier.Result, c *machine.Conclusion) policy.Verdict {
	switch outcome := Health(res); {
	case res.AccountFault != "", outcome == carrier.NotBought && res.RetryAfter > 0:
		return policy.NoVerdict
	case res.Unreadable != nil && res.Unreadable.Status/100 == 2:
		return policy.Unreadable
	case outcome == carrier.Bought:
		return policy.Sold
	case outcome == carrier.Rejected:
		return policy.Refused
	case outcome == carrier.NotBought:
		return policy.Failed
	case c.Search, c.SettledBy == machine.SettledByPerson, res.Outage: // Each of these costs an order.
		return policy.NeedsReview
	default:
		return policy.Lost
	}
}

// investigate looks for the cause of an unclear refusal. A quote is evidence only if rating was the step that failed.
func (a *Attempt) investigate(ctx context.Context, rating bool) machine.Blame {
	sold, sample, err := a.pass.Permit.SoldSince(ctx, a.Before.LastCallUntil)
	if err != nil {
		return machine.BlameUnknown
	}
	blame := machine.BlameUnknown
	if rater, ok := a.adapter.(carrier.Rater); ok && rating {
		blame = a.quoteAnother(ctx, rater, sample)
	}
	if blame == machine.BlameUnknown && sold {
		return machine.BlameOrder
	}
	return blame
}

// quoteAnother quotes a shipment that the account has accepted before. Without one, it quotes a small parcel from the
// sender to itself. The carrier may never serve that route, so only a success is evidence then.
func (a *Attempt) quoteAnother(ctx context.Context, rater carrier.Rater, sample uuid.UUID) machine.Blame {
	ship, accepted := a.worker.shipmentAt(ctx, a.adapter, sample)
	if own := a.Order.Shipment; !accepted {
		ship = carrier.Shipment{Service: own.Service, WeightG: 300, ShipFrom: own.ShipFrom, ShipTo: own.ShipFrom, Format: own.Format}
	}
	limit := min(a.timeLeft()/2, rankTimeout)
	switch rates, err := quote(ctx, a.pass.Permit, rater, ship, limit, limit); {
	case err == nil && len(rates) > 0:
		return machine.BlameOrder
	case accepted && showsOutage(rates, err):
		return machine.BlameAccount
	default:
		return machine.BlameUnknown
	}
}
