package policy

import (
	"cmp"
	"math"
	"time"
)

// A purchase costs most when its response arrives, so the effect of a change in the rate shows only one round trip
// later. The rate therefore rises by the round trip, not by the second.
const (
	// The round trip is the average duration of about the last latencySamples purchases, within these limits.
	latencySamples             = 50
	minRoundTrip, maxRoundTrip = 150 * time.Millisecond, time.Second

	// An idle worker may start startBurst bulk purchases at once, and startRate per second. If it started a whole backlog
	// at once, it would have spent its CPU time on new connections before any signal could reach it.
	startBurst = 100
	startRate  = 200

	// From there, the limit is a multiple of the recent rate. The multiple is lower while orders keep arriving.
	busyHeadroom, quietHeadroom = 1.4, 3.0

	// Each signal multiplies the rate by signalCut. After n round trips without one, the limit has risen by
	// probeStep × n + probeCurve × n³ purchases per second. The second term finds a capacity that has grown.
	signalCut             = 0.7
	probeStep, probeCurve = 20, 2

	// Purchases start in groups, so that they share their transactions. A group is the allowance of groupTime, up to groupSize.
	groupTime = 100 * time.Millisecond
	groupSize = 20

	// yieldBurst is how much of its minimum a yielding worker can make up. Its machine is busy, so it is often late.
	yieldBurst = 400 * time.Millisecond

	// refundLimit is how much allowance a yielding worker keeps for parked purchases. More would be released in one burst.
	refundLimit = 500 * time.Millisecond

	// signalLife is the time after which a signal no longer counts.
	signalLife = 10 * time.Second

	// contendedFor is how long a signal, or an allowance that has run out, shows that the machine has nothing to spare.
	contendedFor = time.Second

	// staleReading is the age from which the previous reading no longer shows that a signal is recent.
	staleReading = time.Second

	// inflowLife is how quickly old orders stop counting towards the rate at which orders arrive.
	inflowLife = 200 * time.Millisecond
)

// Pressure is a reading of two counters in the database.
type Pressure struct {
	// Signals counts the batches of orders that an API was slow to accept, and Jobs the jobs that were ever inserted.
	Signals, Jobs int64
}

// Yield makes one worker's bulk purchases give way to accepting, in the way that TCP reacts to a congestion signal
// (RFC 3168). Each signal lowers their rate. The rate recovers slowly while orders keep arriving, and quickly once they stop.
//
// Fetches of new orders and releases of parked ones take turns. Half of the allowance is saved for each, up to one group,
// and either may use the rest. So neither can starve the other, and one that has no work leaves the whole rate to the other.
type Yield struct {
	// Minimum is the number of bulk purchases per second that is always allowed.
	Minimum float64

	// last is the reading at readAt, and inflow the moving rate of new jobs per second.
	last   Pressure
	readAt time.Time
	inflow float64

	// The signal at signalledAt set the limit to base, when the inflow was signalledInflow.
	// relieved is true once the inflow has fallen to half of that.
	signalledAt           time.Time
	base, signalledInflow float64
	relieved              bool

	// latency is the moving average of a purchase's duration, or 0 before the first.
	latency time.Duration

	// tokens is the allowance, and started the moving rate of purchases per second. Both are as of updatedAt.
	tokens, started float64
	updatedAt       time.Time

	// exhaustedAt is when purchases last used up the allowance.
	exhaustedAt time.Time

	// These parts of tokens are reserved for the next fetch and the next release.
	savedForFetches, savedForReleases float64

	// refunded is the allowance that was used for purchases which were then parked. Only releases may use it again, because
	// a worker would otherwise park a paused account's whole backlog at full speed.
	refunded float64
}

// Observe applies a reading of the counters.
func (y *Yield) Observe(p Pressure, now time.Time) {
	limit := y.advance(now)
	age := now.Sub(y.readAt)
	if age <= 0 || age >= staleReading {
		y.last, y.inflow = p, 0
	} else {
		kept := math.Exp(-age.Seconds() / inflowLife.Seconds())
		y.inflow = kept*y.inflow + (1-kept)*float64(p.Jobs-y.last.Jobs)/age.Seconds()
	}
	if p.Signals != y.last.Signals {
		y.base = max(y.Minimum, signalCut*min(limit, max(y.started, startRate)))
		y.signalledAt, y.signalledInflow, y.relieved = now, y.inflow, false
	}
	y.relieved = y.relieved || y.inflow < y.signalledInflow/2
	y.last, y.readAt = p, now
}

// Signalled reports whether an API has recently been slow to accept orders.
func (y *Yield) Signalled(now time.Time) bool {
	quiet := now.Sub(y.signalledAt)
	return quiet >= 0 && quiet < signalLife
}

// Contended reports whether accepting is slow now, or purchases are still held back because it was. Work that is less urgent than
// a purchase should then wait. Contention ends before the signal expires if the load fits within the allowance again.
func (y *Yield) Contended(now time.Time) bool {
	return y.Signalled(now) && min(now.Sub(y.signalledAt), now.Sub(y.exhaustedAt)) < contendedFor
}

// Room returns how many new bulk purchases may be fetched now. It is 0 until a whole group may start.
func (y *Yield) Room(now time.Time) int {
	group := groupOf(y.advance(now))
	return roomOf(y.tokens-y.savedForReleases, group)
}

// ReleaseRoom is [Yield.Room] for parked purchases.
func (y *Yield) ReleaseRoom(now time.Time) int {
	group := groupOf(y.advance(now))
	return roomOf(y.tokens-y.savedForFetches+y.refunded, group)
}

func groupOf(limit float64) float64 {
	return max(1, min(math.Floor(limit*groupTime.Seconds()), groupSize))
}

func roomOf(allowance, group float64) int {
	if allowance += 1e-9; allowance < group { // Rounding must not make a saved group too small.
		return 0
	}
	return int(allowance)
}

// Refund records that a purchase was parked instead of being sent.
func (y *Yield) Refund() { y.refunded++ }

// Start records that n new bulk purchases have been fetched.
func (y *Yield) Start(n int, now time.Time) {
	group := groupOf(y.advance(now))
	y.spend(float64(n), &y.savedForFetches, y.savedForReleases, group)
}

// Release is [Yield.Start] for parked purchases.
func (y *Yield) Release(n int, now time.Time) {
	group := groupOf(y.advance(now))
	again := min(n, int(y.refunded))
	y.refunded -= float64(again)
	y.spend(float64(n-again), &y.savedForReleases, y.savedForFetches, group)
}

// spend leaves what is saved for the other side even if n exceeds the room, as it may beside urgent work.
func (y *Yield) spend(n float64, own *float64, other, group float64) {
	y.started += n / y.roundTrip()
	y.tokens, *own = max(other, y.tokens-n), max(0, *own-n)
	if n > 0 && y.tokens-other < group {
		y.exhaustedAt = y.updatedAt
	}
}

// Finish records how long a purchase took.
func (y *Yield) Finish(took time.Duration) {
	average := cmp.Or(y.latency, maxRoundTrip)
	y.latency = average + (took-average)/latencySamples
}

// roundTrip is in seconds.
func (y *Yield) roundTrip() float64 {
	return min(max(cmp.Or(y.latency, maxRoundTrip), minRoundTrip), maxRoundTrip).Seconds()
}

// advance brings the allowance up to date, and returns the limit in purchases per second.
func (y *Yield) advance(now time.Time) float64 {
	passed := max(0, now.Sub(y.updatedAt).Seconds())
	halfway := math.Exp(-passed / 2 / y.roundTrip())
	recent := y.started * halfway // The allowance must not depend on how often it is asked for.
	y.updatedAt, y.started = now, recent*halfway
	headroom := quietHeadroom
	if y.inflow > startRate {
		headroom = busyHeadroom
	}
	limit, burst, refundable := max(startRate, y.Minimum, headroom*recent), float64(startBurst), 0.0
	if y.Signalled(now) && !y.relieved {
		n := now.Sub(y.signalledAt).Seconds() / y.roundTrip()
		limit = min(limit, y.base+probeStep*n+probeCurve*n*n*n)
		burst, refundable = 1+y.Minimum*yieldBurst.Seconds(), limit*refundLimit.Seconds()
	}
	earned, group := limit*passed, groupOf(limit)
	y.tokens = min(y.tokens+earned, burst+limit*groupTime.Seconds()+group) // One group is out of reach for either side.
	y.savedForFetches = min(y.savedForFetches+earned/2, group)
	y.savedForReleases = min(y.savedForReleases+earned/2, group)
	y.refunded = min(y.refunded, refundable)
	return limit
}
