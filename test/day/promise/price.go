package promise

import (
	"net/http"
	"slices"
	"time"

	"waybill/test/day/record"
)

// recovery is how long Waybill may keep avoiding an account after any incident. [inBackoff] may allow longer.
const recovery = 15 * time.Second

// These are Waybill's limits on the backoff before an order with an alternative tests an account.
const maxBackoff, maxBlindBackoff = 2 * time.Minute, 30 * time.Minute

// byPrice lists the simulator's services, cheapest first. All accounts have the same tariff.
var byPrice = []string{"ground", "express", "overnight"}

// carrierReasons are the reasons for skipping a choice that do not lie with Waybill's own queue.
var carrierReasons = []string{
	"refused", "attempts_spent", "failing", "no_rates", "quote_failed",
	"paused", "spend_limit", "out_of_funds", "bad_credentials", "carrier_down", "throttled",
}

// better returns the choices that an order prefers to the one that sold its label.
func better(o *record.Order, s record.Sale) []record.Choice {
	choices := o.Choices()
	if o.Body.Failover.Strategy == record.Cheapest {
		return slices.DeleteFunc(choices, func(c record.Choice) bool {
			return slices.Index(byPrice, c.Service) >= slices.Index(byPrice, s.Service())
		})
	}
	return choices[:max(0, slices.Index(choices, record.Choice{Carrier: s.Account.Name, Service: s.Service()}))]
}

// worseChoiceJustified uses only the carriers' records, whatever the timeline claims.
func worseChoiceJustified(d *record.Day, r *Result) {
	sales, worse := d.Sales(), 0
	for _, o := range d.Orders {
		if len(o.Choices()) == 1 {
			continue
		}
		for _, s := range sales[o.Intent.Reference] {
			r.Examined++
			skipped := better(o, s)
			worse += min(1, len(skipped))
			for _, c := range skipped {
				if !atFault(d.Account(c.Carrier), o, s.At) {
					r.violate("%s paid %s at %s/%s at %s, although %s could sell", o.Key(), record.Money(s.Cents), s.Account.Name, s.Service(), d.Clock(s.At), c)
				}
			}
		}
	}
	r.figure("%d of %d orders with alternatives took a worse choice", worse, r.Examined)
}

// atFault reports whether the account gave the order a reason to go elsewhere before it was sold.
// The simulator's rate-limit response is not one, because it asks for a wait of one second.
func atFault(a *record.Account, o *record.Order, sold time.Time) bool {
	incident := slices.ContainsFunc(a.Incidents, func(i record.Incident) bool {
		return i.From.Before(sold) && mayAvoid(a, i, o.Sent)
	})
	failed := slices.ContainsFunc(a.Requests, func(q record.Request) bool {
		return q.Reference == o.Intent.Reference && q.At.Before(sold) &&
			q.Status != http.StatusCreated && q.Status != http.StatusTooManyRequests
	})
	return incident || failed || a.SpendLimit > 0 && a.Charged(sold) >= a.SpendLimit
}

// mayAvoid reports whether an order was sent before the account had to be in use again after an incident.
func mayAvoid(a *record.Account, i record.Incident, sent time.Time) bool {
	return sent.Before(i.To.Add(recovery)) || inBackoff(a, i, sent)
}

// inBackoff reports whether an order was sent while the account waited for its trial purchase. After an unknown outcome, an order
// with an alternative takes that trial only once three times the outage's length has passed, up to a limit. Another order may
// take it sooner.
func inBackoff(a *record.Account, i record.Incident, sent time.Time) bool {
	const trialLasts = time.Second
	longest := maxBackoff
	if a.Blind {
		longest = maxBlindBackoff
	}
	var due time.Time
	for _, q := range a.Requests {
		switch {
		case q.Route != record.Purchase || q.At.Before(i.From):
		case q.At.Before(i.To) && q.Status == http.StatusInternalServerError:
			due = q.At.Add(min(3*q.At.Sub(i.From), longest) + trialLasts)
		case q.At.After(i.To) && q.Status == http.StatusCreated && !due.IsZero():
			return sent.Before(due) && sent.Before(q.At) || sent.Sub(q.At).Abs() < trialLasts
		}
	}
	return sent.Before(due)
}

// ordersReturn shows that the day has tested [worseChoiceJustified] after each outage. That check would otherwise
// pass if the account had never been down, or if its backoff had excused the rest of the day.
func ordersReturn(d *record.Day, r *Result) {
	sales := d.Sales()
	for _, a := range d.Accounts {
		for _, i := range a.Incidents {
			if i.Name != record.Outage {
				continue
			}
			r.Examined++
			down, returned := false, 0
			for _, o := range d.Orders {
				down = down || slices.ContainsFunc(o.Intent.Timeline, func(e record.Event) bool {
					return e.Carrier == a.Name && e.Reason == "carrier_down" && e.At.After(i.From) && e.At.Before(i.To.Add(recovery))
				})
				soldHere := slices.ContainsFunc(sales[o.Intent.Reference], func(s record.Sale) bool { return s.Account == a })
				if soldHere && len(o.Choices()) > 1 && !mayAvoid(a, i, o.Sent) {
					returned++
				}
			}
			r.figure("%s: sold %d orders with alternatives that were sent after its backoff", a.Name, returned)
			if !down {
				r.violate("no order found %s down after its outage began at %s", a.Name, d.Clock(i.From))
			}
			if returned == 0 {
				r.violate("%s sold no order with an alternative after its outage ended at %s and its backoff had passed", a.Name, d.Clock(i.To))
			}
		}
	}
}

// choicesRecorded expects a reason for each skipped choice, and each price that cheapest compared.
func choicesRecorded(d *record.Day, r *Result) {
	sales := d.Sales()
	for _, o := range d.Orders {
		if len(o.Choices()) == 1 {
			continue
		}
		for _, s := range sales[o.Intent.Reference] {
			r.Examined++
			for _, c := range better(o, s) {
				if !recorded(o, c, func(e record.Event) bool {
					return (e.Outcome == "skipped" || e.Outcome == "unquoted") && slices.Contains(carrierReasons, e.Reason)
				}) {
					r.violate("%s was bought at %s, and its timeline does not say why %s was skipped", o.Key(), s.Account.Name, c)
				}
			}
			if o.Body.Failover.Strategy != record.Cheapest {
				continue
			}
			for _, c := range o.Choices() {
				if !recorded(o, c, func(e record.Event) bool {
					return e.Outcome == "quoted" && e.Cents > 0 || e.Outcome == "unquoted" && slices.Contains(carrierReasons, e.Reason)
				}) {
					r.violate("the timeline of %s has neither the price of %s nor why it is missing", o.Key(), c)
				}
			}
		}
	}
}

// recorded reports whether the timeline has a matching entry about a choice.
func recorded(o *record.Order, c record.Choice, matches func(record.Event) bool) bool {
	return slices.ContainsFunc(o.Intent.Timeline, func(e record.Event) bool {
		return e.Carrier == c.Carrier && e.Service == c.Service && matches(e)
	})
}

func priceLimitHeld(d *record.Day, r *Result) {
	sales := d.Sales()
	for _, o := range d.Orders {
		if o.Body.MaxCost == 0 {
			continue
		}
		r.Examined++
		for _, s := range sales[o.Intent.Reference] {
			if !s.Voided && s.Cents > o.Body.MaxCost {
				r.violate("%s paid %s with a limit of %s", o.Key(), record.Money(s.Cents), record.Money(o.Body.MaxCost))
			}
		}
	}
}
