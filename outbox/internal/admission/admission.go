// Package admission limits the work that callers can queue for the database.
//
// Admission is bounded by time, not queue length. A long queue makes clients time out and retry, which worsens an overload.
package admission

import (
	"math"
	"sync"
	"time"
)

const (
	// admitAtLeast is the minimum capacity: two full batches, which share the latency of a slow disk.
	admitAtLeast = 512

	// assumedSpeed is the initial estimate of submissions committed per second.
	assumedSpeed = 5_000

	// tellingBatch is the smallest batch whose duration says something about throughput.
	tellingBatch = 32

	// flushWeight is the weight of the latest batch. It is small so that a checkpoint does not halve the
	// capacity.
	flushWeight = 0.1

	// floodTime is how long refusals must last to count as sustained overload.
	floodTime = 500 * time.Millisecond

	// floodShare is the share of the capacity that remains under sustained overload.
	floodShare = 0.45
)

// Controller admits as many submissions as can be committed within a target time. A burst may fill the
// queue, but a standing queue is kept short, as in CoDel (RFC 8289). No caller may have more in flight
// than there is room left, so one caller gets at most half of the room.
type Controller struct {
	target  time.Duration
	maximum float64
	now     func() time.Time

	mu       sync.Mutex
	inFlight int
	byCaller map[string]int

	// capacity is how many submissions can be in flight and still commit in time.
	capacity float64

	// refused is true if a submission was refused since the last batch.
	refused   bool
	refusedAt time.Time
	flushedAt time.Time

	// flood is the moving share of time with refusals, as of flushedAt.
	flood float64
}

// New returns a Controller with the given target time and upper bound on capacity.
func New(wait time.Duration, most int, now func() time.Time) *Controller {
	a := &Controller{target: wait, maximum: float64(most), now: now, byCaller: make(map[string]int)}
	a.capacity = a.bounded(assumedSpeed * wait.Seconds())
	return a
}

func (a *Controller) bounded(n float64) float64 { return min(max(n, admitAtLeast), a.maximum) }

// share scales the capacity under overload. It, room, hasRoom, admits and noteFlood need the mutex.
func (a *Controller) share() float64 {
	return 1 - (1-floodShare)*a.flood*remains(a.now().Sub(a.flushedAt))
}

// room is never zero: without commits, the controller could not learn that an overload has ended.
func (a *Controller) room() int { return 2 * max(int(a.capacity*a.share()), 1) }

func (a *Controller) hasRoom(caller string) bool { return a.byCaller[caller] < a.room()-a.inFlight }

func (a *Controller) admits(caller string) bool {
	admitted := a.hasRoom(caller)
	a.refused = a.refused || !admitted
	return admitted
}

// Full reports whether the caller would be refused now.
func (a *Controller) Full(caller string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return !a.admits(caller)
}

// Enter takes a slot for the caller and reports whether one was free.
func (a *Controller) Enter(caller string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.admits(caller) {
		return false
	}
	a.inFlight++
	a.byCaller[caller]++
	return true
}

// Leave releases a slot.
func (a *Controller) Leave(caller string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.inFlight--
	if a.byCaller[caller]--; a.byCaller[caller] == 0 {
		delete(a.byCaller, caller)
	}
}

// Flushed adjusts the capacity after a batch whose first item was admitted at the given time.
func (a *Controller) Flushed(items int, admitted time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := a.now()
	a.noteFlood(now)
	if items < tellingBatch {
		return
	}
	took := max(now.Sub(admitted), time.Microsecond)
	change := min(max(a.share()*a.target.Seconds()/took.Seconds(), 0.5), 2) - 1
	// An underused capacity is no evidence that a larger one would work.
	if change > 0 && float64(a.inFlight) < a.capacity*a.share()/2 {
		return
	}
	a.capacity = a.bounded(a.capacity * (1 + flushWeight*change))
}

// noteFlood counts a refusal for one target time, because there is brief room after every batch.
func (a *Controller) noteFlood(now time.Time) {
	if a.refused {
		a.refused, a.refusedAt = false, now
	}
	since := now.Sub(a.flushedAt)
	a.flushedAt = now
	a.flood *= remains(since)
	if ago := now.Sub(a.refusedAt); ago >= 0 && ago < a.target {
		a.flood += 1 - remains(min(since, a.target))
	}
}

// remains is the decay of the moving average after the given time.
func remains(after time.Duration) float64 {
	return math.Exp(-max(after, 0).Seconds() / floodTime.Seconds())
}

// Occupancy returns the number of submissions in flight and the current limit.
func (a *Controller) Occupancy() (inFlight, room int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.inFlight, a.room()
}
