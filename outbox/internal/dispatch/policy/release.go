package policy

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// maxSkips is how often a waiting class may be passed over before it gets a turn. Nothing passes Resolve
// except for those turns.
var maxSkips = [classes]int{Resolve: math.MaxInt, High: 4, Normal: 9, Low: 19, Background: 9}

// turns records, per class, how often it has been passed over while it waited, and the caller served last.
type turns struct {
	Skipped    [classes]int    `json:"skipped"`
	LastCaller [classes]string `json:"last_caller"`
}

// Released is parked work that may go.
type Released struct {
	// Index is the work's position in the list that was offered.
	Index int

	Grant
}

// Room returns how much work with this need one call of Release can grant at most, up to limit.
func (a *Account) Room(need Need, limit int, now time.Time) int {
	if a.Obstacle(need, now) != "" {
		return 0
	}
	if spacing := a.Spacing(); spacing > 0 {
		limit = min(limit, int(Horizon/spacing)+1)
	}
	if !need.Buys() || a.Unmetered(need, now) {
		return limit
	}
	return min(limit, max(1, a.windowFor(need, now)-a.InFlight)) // A trial needs no room in the window.
}

// Release grants as much parked work as the budgets allow, up to limit, in the order of service: by
// class, then each caller in turn, then oldest first. For each need, class and caller, parked must
// include the oldest work, up to one more than [Account.Room]. At most bulkLimit of the grants are for bulk purchases.
//
// While the account is draining, the newest purchases go first, and parked must include those too. One more failure would
// stop the account again, and the oldest orders are next to those that have failed.
func (a *Account) Release(parked []Work, limit, bulkLimit int, now time.Time) []Released {
	lanes := a.lanesOf(parked, now)
	var released []Released
	for len(released) < limit {
		l := a.nextLane(lanes, now)
		if l == nil {
			break
		}
		i := l.indexes[0]
		l.indexes = l.indexes[1:]
		if a.ChoosesTrial(parked[i].Need, now) {
			a.noteSparing(parked[i], parked)
		}
		released = append(released, Released{i, a.Take(parked[i], now)})
		if parked[i].Bulk() {
			if bulkLimit--; bulkLimit == 0 {
				lanes = slices.DeleteFunc(lanes, func(l *lane) bool { return len(l.indexes) > 0 && l.head().Bulk() })
			}
		}
	}
	// Trial purchases say nothing about the pace.
	a.Pace.add(len(released), len(released) < len(parked) && a.TrialsOnly(Retry, now) == "", a.Spacing(), now)
	return released
}

// lane is the parked work of one need, class and caller, in the order of service.
type lane struct {
	parked  []Work
	indexes []int
}

func (l *lane) head() *Work { return &l.parked[l.indexes[0]] }

func (a *Account) lanesOf(parked []Work, now time.Time) []*lane {
	trial := a.chooseTrial(parked, now)
	byKey := map[Work]*lane{}
	var lanes []*lane
	for i, w := range parked {
		if i != trial && a.ChoosesTrial(w.Need, now) {
			continue
		}
		k := Work{Need: w.Need, Class: w.Class, Caller: w.Caller}
		if byKey[k] == nil {
			byKey[k] = &lane{parked: parked}
			lanes = append(lanes, byKey[k])
		}
		byKey[k].indexes = append(byKey[k].indexes, i)
	}
	for _, l := range lanes {
		slices.SortStableFunc(l.indexes, func(i, j int) int { return parked[i].Since.Compare(parked[j].Since) })
		if a.Draining && l.head().Need.Buys() {
			slices.Reverse(l.indexes)
		}
	}
	return lanes
}

// nextLane returns the lane whose head goes next, and records the turn. It returns nil if none may go.
func (a *Account) nextLane(lanes []*lane, now time.Time) *lane {
	ready := slices.DeleteFunc(slices.Clone(lanes), func(l *lane) bool {
		return len(l.indexes) == 0 || a.Obstacle(l.head().Need, now) != ""
	})
	if len(ready) == 0 {
		return nil
	}
	untried := func(l *lane) bool { return l.head().Need == Purchase }
	if a.TrialsOnly(Purchase, now) != "" && slices.ContainsFunc(ready, untried) { // An order that has failed may cause the fault.
		ready = slices.DeleteFunc(ready, func(l *lane) bool { return l.head().Need.Buys() && !untried(l) })
	}
	t := &a.Turns
	if a.Obstacle(Purchase, now) != "" {
		t = &a.SideTurns
	}
	class := t.nextClass(ready)
	ready = slices.DeleteFunc(ready, func(l *lane) bool { return l.head().Class != class })
	// Callers are served in a circle, beginning after the last one.
	if later := slices.DeleteFunc(slices.Clone(ready), func(l *lane) bool { return l.head().Caller <= t.LastCaller[class] }); len(later) > 0 {
		ready = later
	}
	inTurn := func(l *lane) int64 { return penalty(!a.ChoosesTrial(l.head().Need, now)) } // A trial is usually the newest.
	next := slices.MinFunc(ready, func(x, y *lane) int {
		return cmp.Or(cmp.Compare(x.head().Caller, y.head().Caller), cmp.Compare(inTurn(x), inTurn(y)), x.head().Since.Compare(y.head().Since))
	})
	t.LastCaller[class] = next.head().Caller
	return next
}

// nextClass returns the most urgent class that is overdue or, failing that, the most urgent of all.
func (t *turns) nextClass(ready []*lane) Class {
	var present [classes]bool
	for _, l := range ready {
		present[l.head().Class] = true
	}
	next := Class(slices.Index(present[:], true)) //nolint:gosec // G115: less than classes.
	for c := range Class(classes) {
		if present[c] && t.Skipped[c] >= maxSkips[c] {
			next = c
			break
		}
	}
	for c := next + 1; c < classes; c++ {
		if present[c] {
			t.Skipped[c]++
		}
	}
	t.Skipped[next] = 0
	return next
}
