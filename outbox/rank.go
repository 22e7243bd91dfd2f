package outbox

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/machine"
)

// rankTimeout bounds one quote for ranking, so that a carrier that hangs delays an order only so long.
const rankTimeout = 10 * time.Second

const (
	// maxQuoteThrottles is how often one choice's quote is repeated after the carrier has throttled it.
	maxQuoteThrottles = 30

	// While an order waits, a quote that failed is repeated up to maxQuoteFailures times. The intervals
	// double from requoteAfter.
	maxQuoteFailures = 8
	requoteAfter     = 5 * time.Second
)

// quotable reports whether the choice has no price but may still get one.
func (c *storedChoice) quotable() bool {
	return c.Currency == "" && (c.Unquoted == "" || c.Unquoted == machine.QuoteFailed && c.Failures < maxQuoteFailures)
}

func (c *storedChoice) quoteDue(now time.Time) bool { return c.quotable() && !now.Before(c.RequoteAt) }

// unpriced returns the choices that were ranked without a price and may still get one. The ranking is
// final once a call has been made.
func (c *choices) unpriced(p machine.Progress) []storedChoice {
	if !c.Ranked || p.Calls > 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.List), func(choice storedChoice) bool { return !choice.quotable() })
}

// admitQuotes asks for the quotes of an order that is to buy its cheapest choice.
func (r *router) admitQuotes(a *applicant) admitted {
	p := &pass{account: a.buyer.accounts[a.order.carrier], routed: true, quotes: map[string]*dispatch.Permit{}, unquotable: map[string]Reason{}}
	t := &a.ticket
	var wanted []string
	for _, c := range a.order.choices.List {
		switch s := r.standing(a, c.Carrier); {
		case !c.quoteDue(a.progress.Now):
		case s.Silent:
			p.unquotable[c.Carrier] = Reason(s.Reason)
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
	case a.buyer.crowded(a.job, a.order.carrier):
		t.Route = nil
		return r.park(a, a.order.carrier)
	case released > 0: // Asking another account first would give the released permit back.
		wanted[0], wanted[released] = wanted[released], wanted[0]
	}
	for _, name := range wanted {
		if _, asked := p.quotes[name]; !asked {
			p.quotes[name] = r.session.Ask(name, *t)
		}
	}
	return admitted{pass: p}
}

// rank quotes the choices whose accounts have given a permit. While another quote is only delayed, it
// saves the prices and the order waits for it. Otherwise it sorts the choices by price.
func (a *attempt) rank(ctx context.Context) (*choices, machine.Conclusion) {
	ctx, cancel := context.WithTimeout(ctx, a.timeLeft())
	defer cancel()
	all := a.order.choices.clone()
	var quoting sync.WaitGroup
	for i := range all.List {
		if c := &all.List[i]; c.quoteDue(a.before.Now) && a.pass.quotes[c.Carrier] != nil {
			quoting.Go(func() { a.quoteChoice(ctx, c) })
		}
	}
	quoting.Wait()
	if slices.ContainsFunc(all.List, func(c storedChoice) bool { return c.quoteDue(a.before.Now) && a.pass.unquotable[c.Carrier] == "" }) {
		return all, machine.ConcludeQuoting()
	}
	quotes := all.sortByPrice(a.pass.unquotable)
	return all, machine.ConcludeRanked(quotes, all.List[0].choice())
}

// quoteChoice sets the choice's price, or why it has none. It sets neither if the quote was only delayed.
func (a *attempt) quoteChoice(ctx context.Context, c *storedChoice) {
	account := a.accounts[c.Carrier]
	rater, ok := account.Carrier.(carrier.Rater)
	var ship carrier.Shipment
	if !ok || json.Unmarshal([]byte(c.Request), &ship) != nil {
		c.Unquoted = machine.NoRates
		return
	}
	rates, err := quote(ctx, a.pass.quotes[c.Carrier], rater, ship, min(account.Timeout, rankTimeout), a.timeLeft()/2)
	price, quoted := priceOf(rates, ship.Service)
	fault, _ := errors.AsType[*carrier.AccountError](err)
	switch {
	case err == nil && quoted && carrier.IsCurrency(price.Currency):
		c.Cents, c.Currency, c.Unquoted = price.Cents, price.Currency, ""
	case err == nil, errors.Is(err, carrier.ErrNoRates):
		c.Unquoted = machine.NoRates
	case errors.Is(err, dispatch.ErrNoSlot), errors.Is(err, ErrUnavailable):
	case fault != nil && fault.Fault == carrier.Throttled:
		// A carrier may throttle quotes alone, so that sales keep ending the account's throttle.
		if c.Throttles++; c.Throttles > maxQuoteThrottles {
			c.Unquoted = Reason(policy.Throttled)
		}
	default:
		c.Unquoted, c.RequoteAt = machine.QuoteFailed, a.before.Now.Add(requoteAfter<<c.Failures)
		c.Failures++
		a.pass.quotes[c.Carrier].QuoteFailed(ctx)
	}
}

// sortByPrice ranks the choices, and returns a timeline entry for each. Choices without a quote, or in
// another currency than the first quote, keep their order at the end.
func (c *choices) sortByPrice(unquotable map[string]Reason) []machine.Evidence {
	var currency string
	entries := make([]machine.Evidence, len(c.List))
	for i, choice := range c.List {
		currency = cmp.Or(currency, choice.Currency)
		switch choice.Currency {
		case "":
			entries[i] = choice.choice().Entry("unquoted", cmp.Or(choice.Unquoted, unquotable[choice.Carrier]))
		case currency:
			entries[i] = choice.choice().Entry("quoted", machine.Quoted)
		default:
			entries[i] = choice.choice().Entry("unquoted", machine.OtherCurrency)
		}
	}
	price := func(choice storedChoice) int64 {
		if choice.Currency != currency {
			return math.MaxInt64
		}
		return choice.Cents
	}
	slices.SortStableFunc(c.List, func(x, y storedChoice) int { return cmp.Compare(price(x), price(y)) })
	c.Current, c.Unranked, c.Ranked = 0, false, true
	return entries
}
