package purchase

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"slices"
	"sync"
	"time"

	"waybill/carrier"
	"waybill/internal/loop"
	"waybill/internal/timezone"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
)

// rankTimeout bounds one quote for ranking, so that a carrier that hangs cannot delay an order for longer.
const rankTimeout = 10 * time.Second

// maxQuoteThrottles is how often one choice's quote is repeated after the carrier has throttled it.
const maxQuoteThrottles = 30

// requoteSchedule spaces the repeats of a quote that has failed.
var requoteSchedule = loop.Schedule{Initial: 5 * time.Second, Factor: 2, Max: time.Hour}

// askForQuotes asks for the quotes of an order that is to buy its cheapest choice.
func (r *router) askForQuotes(a *applicant) routed {
	p := &Pass{Account: a.worker.Accounts[a.Order.Carrier], routed: true, quotes: map[string]*dispatch.Permit{}, unquotable: map[string]machine.Reason{}}
	t := &a.ticket
	var wanted []string
	for _, c := range a.Order.Choices.List {
		switch s := r.standingOf(a, c); {
		case !c.QuoteDue(a.Progress.Now):
		case s.Silent:
			p.unquotable[c.Carrier] = machine.Reason(s.Reason)
		default:
			wanted = append(wanted, c.Carrier)
		}
	}
	t.Need, t.Route = policy.Request, []string{}
	// Unless its turn has come at one account, the order takes no slot while it must wait for another.
	busy := slices.IndexFunc(wanted, func(name string) bool { return !r.session.Allows(name, *t) })
	released := slices.IndexFunc(wanted, func(name string) bool { return r.session.Released(name, *t) })
	switch {
	case busy >= 0 && released < 0:
		return r.park(a, wanted[busy])
	case a.worker.crowded(a.job, a.Order.Carrier):
		t.Route = nil
		return r.park(a, a.Order.Carrier)
	case released > 0: // Asking another account first would give the released permit back.
		wanted[0], wanted[released] = wanted[released], wanted[0]
	}
	for _, name := range wanted {
		if _, asked := p.quotes[name]; !asked {
			p.quotes[name] = r.session.Ask(name, *t)
		}
	}
	return routed{pass: p}
}

// rank quotes the choices whose accounts have given a permit. While another quote is only delayed, it
// saves the prices and the order waits for it. Otherwise it ranks the choices.
func (a *Attempt) rank(ctx context.Context) machine.Conclusion {
	ctx, cancel := context.WithTimeout(ctx, a.timeLeft())
	defer cancel()
	all := a.Order.Choices.Clone()
	a.quoted = all
	var quoting sync.WaitGroup
	for i := range all.List {
		if c := &all.List[i]; a.foreignPayer(c.Carrier) {
			c.Cents, c.Currency, c.Unquoted = 0, "", machine.OtherCarrier
		} else if c.QuoteDue(a.Before.Now) && a.pass.quotes[c.Carrier] != nil {
			quoting.Go(func() { a.quoteChoice(ctx, c) })
		}
	}
	quoting.Wait()
	if slices.ContainsFunc(all.List, func(c failover.Choice) bool { return c.QuoteDue(a.Before.Now) && a.pass.unquotable[c.Carrier] == "" }) {
		return machine.ConcludeQuoting()
	}
	quotes := all.Rank(a.pass.unquotable)
	return machine.ConcludeRanked(quotes, all.List[0].Summary())
}

// quoteChoice sets the choice's price, or why it has none. It sets neither if the quote was only delayed.
func (a *Attempt) quoteChoice(ctx context.Context, c *failover.Choice) {
	account := a.worker.Accounts[c.Carrier]
	rater, ok := account.Carrier.(carrier.Rater)
	var ship carrier.Shipment
	if !ok || json.Unmarshal([]byte(c.Request), &ship) != nil {
		c.Unquoted = machine.NoRates
		return
	}
	ship.ShipDate = currentShipDate(account, &ship, a.Before.Now)
	rates, err := quote(ctx, a.pass.quotes[c.Carrier], rater, ship, min(account.Timeout, rankTimeout), a.timeLeft()/2)
	price, quoted := machine.PriceOf(rates, ship.Service)
	fault, _ := errors.AsType[*carrier.AccountError](err)
	switch {
	case err == nil && quoted && carrier.IsCurrency(price.Currency):
		c.Cents, c.Currency, c.Unquoted = price.Cents, price.Currency, ""
		c.TransitDays = transitDays(rates, &ship, a.Before.Now)
	case err == nil, errors.Is(err, carrier.ErrNoRates):
		c.Unquoted = machine.NoRates
	case errors.Is(err, dispatch.ErrNoSlot), errors.Is(err, problem.ErrUnavailable):
	case fault != nil && fault.Fault == carrier.Throttled:
		// A carrier may throttle quotes alone, so that sales keep ending the account's throttle.
		if c.Throttles++; c.Throttles > maxQuoteThrottles {
			c.Unquoted = machine.Reason(policy.Throttled)
		}
	default:
		c.Unquoted, c.RequoteAt = machine.QuoteFailed, a.Before.Now.Add(requoteSchedule.Delay(c.Failures))
		c.Failures++
		a.pass.quotes[c.Carrier].QuoteFailed(ctx)
	}
}

// transitDays returns the transit time in the quote of the shipment's service, or 0 if it states none. Some quotes, such as
// those of FedEx Express, have only a date. The days until then are counted as the other quotes count theirs, without the
// weekends on the way.
func transitDays(rates []carrier.Rate, ship *carrier.Shipment, now time.Time) int {
	rate := rates[slices.IndexFunc(rates, func(r carrier.Rate) bool { return r.Service == ship.Service })]
	shipped, shipErr := time.Parse(time.DateOnly, cmp.Or(ship.ShipDate, timezone.In(now, ship.TimeZone).Format(time.DateOnly)))
	delivered, err := time.Parse(time.DateOnly, rate.DeliveryDate)
	if rate.DeliveryDays > 0 || shipErr != nil || err != nil || delivered.Before(shipped) || delivered.After(shipped.AddDate(1, 0, 0)) {
		return rate.DeliveryDays
	}
	days := 1 // The day of delivery counts even on a weekend.
	for day := shipped.AddDate(0, 0, 1); day.Before(delivered); day = day.AddDate(0, 0, 1) {
		if day.Weekday() != time.Saturday && day.Weekday() != time.Sunday {
			days++
		}
	}
	return days
}
