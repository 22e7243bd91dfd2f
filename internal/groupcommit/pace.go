package groupcommit

import "time"

// restBetween is the time from the start of one batch to the start of the next, as a multiple of a batch's duration.
const restBetween = 4

// Pace spaces out batches under heavy load. A batch costs much the same whatever it carries, so a few large ones need
// less CPU time than many small ones. Under light load that saving is not worth a delay. It is not safe for concurrent use.
type Pace struct {
	// Gather is the longest time from the start of one batch to the start of the next.
	Gather time.Duration

	// LightLoad is the number of items per second up to which no batch waits.
	LightLoad float64

	// excess is a leaky bucket of the items beyond LightLoad, as of began.
	excess      float64
	began, next time.Time
}

// Rest returns how long the next batch should wait for more items.
func (p *Pace) Rest(now time.Time) time.Duration { return min(max(0, p.next.Sub(now)), p.Gather) }

// Begin records that a batch began at the given time, and how long a batch takes at present.
func (p *Pace) Begin(now time.Time, items int, took time.Duration) {
	left := max(0, p.excess-p.LightLoad*max(0, now.Sub(p.began).Seconds()))
	// The load is heavy once the bucket holds a quarter of a second's light load. It forgets a burst within as long.
	p.excess, p.began, p.next = min(left+float64(items), p.LightLoad/2), now, now
	if items > 1 && p.excess >= p.LightLoad/4 {
		p.next = now.Add(restBetween * took)
	}
	if latest := now.Add(p.Gather); p.next.After(latest) {
		p.next = latest
	}
}
