package promise

import (
	"slices"
	"time"

	"waybill/test/day/record"
)

// priorities are in order of service. A waiting priority is served at least once in every turns.
var priorities = []struct {
	name  string
	every int
}{{record.High, 5}, {record.Normal, 10}, {record.Low, 20}}

// priorityFirst lets lower priorities pass an order only in the turns that keep them from starving.
func priorityFirst(d *record.Day, r *Result) {
	for _, q := range queues(d) {
		for rank, p := range priorities[:len(priorities)-1] {
			worst := 0
			for _, t := range q.turns {
				if t.Priority() != p.name {
					continue
				}
				requests := 0
				for _, request := range q.Requests {
					if t.waitingAt(request.At) {
						requests++
					}
				}
				passed, allowed, contested := 0, q.slack, false
				for _, lower := range priorities[rank+1:] {
					passed += q.passing(t, withPriority(lower.name))
					allowed += 1 + requests/lower.every
					contested = contested || q.waiting(t.from, withPriority(lower.name))
				}
				if contested {
					r.Examined++
				}
				worst = max(worst, passed)
				if passed > allowed {
					r.violate("%s (%s, ordered at %s) was passed by %d orders of lower priority; %d are allowed", t.Key(), p.name, d.Clock(t.from), passed, allowed)
				}
			}
			r.figure("%s: a %s order was passed by at most %d of lower priority", q.Name, p.name, worst)
		}
	}
}

func noStarvation(d *record.Day, r *Result) {
	for _, q := range queues(d) {
		for _, p := range priorities[1:] {
			var passed excess
			var at time.Time
			for _, t := range q.turns {
				if t.Priority() == p.name || !q.waiting(t.served, withPriority(p.name)) {
					passed.reset()
					continue
				}
				r.Examined++
				if passed.add(1) {
					at = t.served
				}
			}
			if passed.worst > p.every+q.slack {
				r.violate("%s served %d orders in a row until %s while %s orders waited", q.Name, passed.worst, d.Clock(at), p.name)
			}
		}
	}
}

// oldestFirst compares orders of different batches only, because one batch has one age.
func oldestFirst(d *record.Day, r *Result) {
	for _, q := range queues(d) {
		worst := 0
		for _, t := range q.turns {
			younger := func(other turn) bool {
				return other.Caller == t.Caller && other.Priority() == t.Priority() && other.Sent.After(t.from)
			}
			if !slices.ContainsFunc(q.turns, func(other turn) bool { return younger(other) && t.waitingAt(other.from) }) {
				continue
			}
			r.Examined++
			passed := q.passing(t, younger)
			worst = max(worst, passed)
			if passed > q.slack {
				r.violate("%s was passed by %d later orders of %s; %d are allowed", t.Key(), passed, t.Caller, q.slack)
			}
		}
		r.figure("%s: an order was passed by at most %d later ones", q.Name, worst)
	}
}

// callersTakeTurns bounds the lead of one caller over another that has orders waiting.
func callersTakeTurns(d *record.Day, r *Result) {
	for _, q := range queues(d) {
		var callers []string
		for _, t := range q.turns {
			callers = append(callers, t.Caller)
		}
		slices.Sort(callers)
		callers = slices.Compact(callers)
		worst := 0
		for _, p := range priorities {
			for _, ahead := range callers {
				for _, behind := range callers {
					if ahead == behind {
						continue
					}
					lead, at := q.lead(p.name, ahead, behind)
					r.Examined += min(1, lead)
					worst = max(worst, lead)
					if lead > q.slack {
						r.violate("by %s, %s had %d more turns at %s than %s, which was waiting; %d are allowed", d.Clock(at), ahead, lead, q.Name, behind, q.slack)
					}
				}
			}
		}
		r.figure("%s: a caller led another by at most %d turns", q.Name, worst)
	}
}

// lead returns the most turns that one caller gained on another while the other waited, and when.
func (q queue) lead(priority, ahead, behind string) (turns int, at time.Time) {
	var lead excess
	for _, t := range q.turns {
		switch {
		case t.Priority() != priority:
		case !q.waiting(t.served, func(o turn) bool { return o.Caller == behind && o.Priority() == priority }):
			lead.reset()
		case t.Caller == behind:
			lead.add(-1)
		case t.Caller == ahead && lead.add(1):
			at = t.served
		}
	}
	return lead.worst, at
}

// quotesBounded allows quotes every fourth request while orders wait. It assumes that the orders in
// the queue need no quotes of their own.
func quotesBounded(d *record.Day, r *Result) {
	const share = 4
	for _, q := range queues(d) {
		var over excess // in quarters of a request
		var at time.Time
		for _, request := range q.Requests {
			switch {
			case !q.waiting(request.At, anyTurn):
				over.reset()
			case request.Route != record.Quote:
				over.add(-1)
			default:
				r.Examined++
				if over.add(share - 1) {
					at = request.At
				}
			}
		}
		r.figure("%s: quotes exceeded their share by at most %d", q.Name, over.worst/share)
		if over.worst/share > q.slack {
			r.violate("by %s, quotes had taken %d requests more than a quarter while orders waited for %s", d.Clock(at), over.worst/share, q.Name)
		}
	}
}
