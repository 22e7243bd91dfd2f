package promise

import (
	"slices"
	"time"

	"waybill/test/day/record"
)

// releasedSeconds is the amount of an account's request limit that may already be released to the
// workers when an order arrives. That many requests may pass any order. Because the allowance is
// counted in requests, a machine that stalls does not use it up.
const releasedSeconds = 3

// queue is the order of service at a rate-limited account, rebuilt from its request log.
type queue struct {
	*record.Account

	// turns are sorted by the time at which they were served.
	turns []turn

	// slack is releasedSeconds in requests.
	slack int
}

// turn is an order's first purchase request.
type turn struct {
	*record.Order
	served time.Time

	// The order was certainly in the queue between from and until.
	from, until time.Time
}

func (t turn) waitingAt(at time.Time) bool { return t.from.Before(at) && at.Before(t.until) }

// queues covers the accounts that have a request limit and no incident, and the orders that have no
// alternative. Other orders can wait for reasons other than their turn.
func queues(d *record.Day) []queue {
	orders := map[string]*record.Order{}
	for _, o := range d.Orders {
		if len(o.Choices()) == 1 {
			orders[o.Intent.Reference] = o
		}
	}
	var all []queue
	for _, a := range d.Accounts {
		if a.RequestsPerMinute == 0 || len(a.Incidents) > 0 {
			continue
		}
		q := queue{Account: a, slack: a.RequestsPerMinute * releasedSeconds / 60}
		for _, request := range a.Requests {
			o := orders[request.Reference]
			if o == nil || request.Route != record.Purchase {
				continue
			}
			delete(orders, request.Reference)
			t := turn{Order: o, served: request.At, from: o.Acknowledged, until: request.At}
			if o.Waits {
				t.from = o.Intent.Created // Its response came only after the purchase.
			}
			q.turns = append(q.turns, t)
		}
		for _, at := range d.Kills {
			q.excuseReleased(at)
		}
		all = append(all, q)
	}
	return all
}

// excuseReleased ends the wait of the orders that a killed worker may have held: those at the head
// of each caller's line. They are delayed by a lease, not by the order of service.
func (q queue) excuseReleased(kill time.Time) {
	type line struct{ caller, priority string }
	arrivals := map[line][]time.Time{}
	for _, t := range q.turns {
		if t.waitingAt(kill) {
			l := line{t.Caller, t.Priority()}
			arrivals[l] = append(arrivals[l], t.from)
		}
	}
	for _, times := range arrivals {
		slices.SortFunc(times, time.Time.Compare)
	}
	for i, t := range q.turns {
		times := arrivals[line{t.Caller, t.Priority()}]
		head := t.waitingAt(kill) && !t.from.After(times[min(q.slack, len(times)-1)])
		// The worker may also have fetched an order that was being accepted.
		arriving := t.Sent.Before(kill) && kill.Before(t.from)
		if head || arriving {
			q.turns[i].until = kill
		}
	}
}

// passing counts the matching turns that were served while t waited.
func (q queue) passing(t turn, matches func(turn) bool) (n int) {
	for _, other := range q.turns {
		if t.waitingAt(other.served) && matches(other) {
			n++
		}
	}
	return n
}

// waiting reports whether a matching order was in the queue at a time.
func (q queue) waiting(at time.Time, matches func(turn) bool) bool {
	return slices.ContainsFunc(q.turns, func(t turn) bool { return t.waitingAt(at) && matches(t) })
}

func anyTurn(turn) bool { return true }

func withPriority(priority string) func(turn) bool {
	return func(t turn) bool { return t.Priority() == priority }
}

// excess finds the stretch of events with the largest sum.
type excess struct{ current, worst int }

// add counts an event and reports whether the stretch that it ends is the worst so far.
func (e *excess) add(n int) bool {
	e.current = max(0, e.current+n)
	worse := e.current > e.worst
	e.worst = max(e.worst, e.current)
	return worse
}

func (e *excess) reset() { e.current = 0 }
