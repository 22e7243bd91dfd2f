package policy

import (
	"slices"
	"time"
)

// The request limit is a schedule of evenly spaced slots, which all processes share.
const (
	// Horizon is how far ahead new work gets a slot. It covers the time that a released job needs to
	// reach a worker, and is short so that urgent work finds the schedule open.
	Horizon = 150 * time.Millisecond

	// Tolerance is how long after its slot a request may still be sent. A later one needs a new slot.
	Tolerance = 600 * time.Millisecond

	// period is a minute plus Tolerance and time for the network. Spreading a minute's requests over it
	// keeps every 60 seconds at the carrier within the limit, however each request is delayed.
	period = 61 * time.Second

	// MaxLead is how far ahead a slot can be booked. A later one was booked before the clock was set back.
	MaxLead = 10 * time.Minute

	// quoteEvery bounds the share of quotes while other work waits: they get one slot in so many.
	quoteEvery = 4
)

// Spacing is the time between two requests, or 0 without a limit.
func (l Limits) Spacing() time.Duration { return every(period, l.RequestsPerMinute) }

func (l Limits) purchaseSpacing() time.Duration { return every(time.Second, l.PurchasesPerSecond) }

func every(period time.Duration, n float64) time.Duration {
	if n <= 0 {
		return 0
	}
	const year = 365 * 24 * time.Hour // Prevents an overflow.
	return time.Duration(min(float64(period)/n, float64(year)))
}

func (a *Account) nextRequest(now time.Time) time.Time { return next(a.LastRequest, a.Spacing(), now) }

func (a *Account) nextPurchase(now time.Time) time.Time {
	return next(a.LastPurchase, a.purchaseSpacing(), now)
}

func next(last time.Time, spacing time.Duration, now time.Time) time.Time {
	if spacing == 0 || last.Sub(now) > MaxLead {
		return now
	}
	return latest(now, last.Add(spacing))
}

// Continue books the slot of a further request by work that has begun. It goes ahead of all parked
// work, so that a purchase is not left half done. It returns false if the slot is beyond patience.
func (a *Account) Continue(patience time.Duration, now time.Time) (slot time.Time, ok bool) {
	slot = a.nextRequest(now)
	if slot.Sub(now) > min(patience, MaxLead) {
		return slot, false
	}
	a.LastRequest = slot
	return slot, true
}

// Quote books the slot of a caller's request for rates, which is never parked. Without a slot within
// patience, wait says when to ask again.
//
// Quotes may use every slot that nothing else wants. While work waits for slots they get one in
// quoteEvery, so that neither can starve the other.
func (a *Account) Quote(patience time.Duration, now time.Time) (slot time.Time, wait time.Duration) {
	if now.Before(a.ThrottledUntil) {
		return slot, a.ThrottledUntil.Sub(now)
	}
	slot = a.nextRequest(now)
	contended := slices.ContainsFunc(a.Waiting, func(need Need) bool {
		obstacle := a.Obstacle(need, now)
		return obstacle == "" || obstacle == RequestLimit
	})
	if contended {
		wait = max(next(a.LastQuote, quoteEvery*a.Spacing(), now).Sub(slot), slot.Sub(now)-patience)
	} else {
		wait = slot.Sub(now) - Horizon
	}
	if wait > 0 {
		return time.Time{}, wait
	}
	a.LastRequest, a.LastQuote = slot, slot
	return slot, 0
}
