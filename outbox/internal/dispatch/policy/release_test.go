package policy_test

import (
	"encoding/json/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

var (
	allClasses = []policy.Class{policy.Resolve, policy.High, policy.Normal, policy.Low, policy.Background}
	callers    = []string{"a", "b", "c", "d"}

	// turnAfter is the documented number of times that a class is passed over before it gets a turn.
	turnAfter = map[policy.Class]int{policy.High: 4, policy.Normal: 9, policy.Low: 19, policy.Background: 9}
)

func drawBacklog(t *rapid.T, needs ...policy.Need) []policy.Work {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) policy.Work {
		return policy.Work{
			Need:       rapid.SampledFrom(needs).Draw(t, "need"),
			Class:      rapid.SampledFrom(allClasses).Draw(t, "class"),
			Caller:     rapid.SampledFrom(callers).Draw(t, "caller"),
			Since:      epoch.Add(-drawDuration(t, "age", 0, time.Hour)),
			PriceClass: "ground",
		}
	}), 40, 120).Draw(t, "backlog")
}

// drain releases a backlog one request at a time, and calls visit with each and with all that were parked.
// The policy's memory passes through JSON between rounds, as it does in the database.
func drain(t *rapid.T, parked []policy.Work, visit func(next policy.Work, parked []policy.Work)) {
	a := policy.Account{Limits: policy.Limits{RequestsPerMinute: 60}}
	for now := epoch; len(parked) > 0; now = now.Add(a.Spacing()) {
		released := a.Release(parked, roundLimit, roundLimit, now)
		require.Len(t, released, 1)
		i := released[0].Index
		visit(parked[i], parked)
		parked = slices.Delete(parked, i, i+1)

		stored, err := json.Marshal(a.Memory)
		require.NoError(t, err)
		a.Memory, a.InFlight = policy.Memory{}, 0
		require.NoError(t, json.Unmarshal(stored, &a.Memory))
	}
}

func TestClassesAreServedByPriority(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		passedOver := map[policy.Class]int{}
		drain(t, drawBacklog(t, policy.Needs...), func(next policy.Work, parked []policy.Work) {
			for _, class := range allClasses {
				switch waiting := slices.ContainsFunc(parked, func(w policy.Work) bool { return w.Class == class }); {
				case waiting && class < next.Class:
					require.GreaterOrEqual(t, passedOver[next.Class], turnAfter[next.Class], "class %d overtook class %d", next.Class, class)
				case waiting && class > next.Class:
					// Each more urgent class may be due for its own turn at the same time.
					passedOver[class]++
					require.Less(t, passedOver[class], turnAfter[class]+int(class), "class %d starves", class)
				}
			}
			passedOver[next.Class] = 0
		})
	})
}

func TestCallersTakeTurnsOldestFirst(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		type queue struct {
			class  policy.Class
			caller string
		}
		served := map[queue]int{}
		drain(t, drawBacklog(t, policy.Needs...), func(next policy.Work, parked []policy.Work) {
			own := queue{next.Class, next.Caller}
			for _, w := range parked {
				if other := (queue{w.Class, w.Caller}); other == own && w.Since.Before(next.Since) {
					t.Fatalf("%+v overtook the older %+v", next, w)
				} else if w.Class == next.Class && served[other] < served[own] {
					t.Fatalf("caller %s has another turn before %s", next.Caller, w.Caller)
				}
			}
			served[own]++
		})
	})
}

// Every class and caller has a backlog, and purchases may have a tighter limit than other requests.
func TestNothingStarves(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{RequestsPerMinute: 300})
		s.PurchasesPerSecond = rapid.SampledFrom([]float64{0, 2}).Draw(t, "purchases per second")
		backlogs := rapid.SliceOfNDistinct(rapid.Custom(func(t *rapid.T) policy.Work {
			return policy.Work{
				Need:   rapid.SampledFrom([]policy.Need{policy.Request, policy.Purchase}).Draw(t, "need"),
				Class:  rapid.SampledFrom(allClasses).Draw(t, "class"),
				Caller: rapid.SampledFrom(callers[:3]).Draw(t, "caller"),
			}
		}), 2, 6, rapid.ID).Draw(t, "backlogs")
		for _, w := range backlogs {
			s.flood(w, 0)
		}
		s.run(5 * time.Second)
		var probes []*job
		for _, w := range backlogs {
			// The oldest of each backlog is next in its queue.
			i := slices.IndexFunc(s.parked, func(j *job) bool { return j.Need == w.Need && j.Class == w.Class && j.Caller == w.Caller })
			probes = append(probes, s.parked[i])
		}
		for range 120 {
			if probes = slices.DeleteFunc(probes, func(j *job) bool { return j.granted }); len(probes) == 0 {
				return
			}
			s.run(time.Second)
		}
		t.Fatalf("%+v starves", probes[0].Work)
	})
}

func TestNewWorkDoesNotOvertakeParkedWork(t *testing.T) {
	t.Parallel()
	a := policy.Account{Limits: policy.Limits{RequestsPerMinute: 60}}
	require.Empty(t, a.Check(policy.Purchase, epoch))
	a.Waiting = []policy.Need{policy.Purchase}
	require.Equal(t, policy.Queued, a.Check(policy.Purchase, epoch))
	a.Paused = true
	require.Equal(t, policy.Paused, a.Check(policy.Purchase, epoch))
	require.Empty(t, a.Check(policy.Request, epoch), "a lookup does not wait for held purchases")
}

// drawAccount returns an account in any state at epoch.
func drawAccount(t *rapid.T) policy.Account {
	around := func(name string, d time.Duration) time.Time { return epoch.Add(drawDuration(t, name, -d, d)) }
	rarely := func(name string) bool { return rapid.IntRange(0, 5).Draw(t, name) == 5 }
	a := policy.Account{
		Limits: policy.Limits{
			RequestsPerMinute:  rapid.SampledFrom([]float64{0, 30, 3000}).Draw(t, "requests per minute"),
			PurchasesPerSecond: rapid.SampledFrom([]float64{0, 1, 50}).Draw(t, "purchases per second"),
		},
		Paused:      rarely("paused"),
		InFlight:    rapid.IntRange(0, 12).Draw(t, "in flight"),
		LastRequest: around("last request", time.Second),
		Waiting:     rapid.SliceOfNDistinct(rapid.SampledFrom(policy.Needs), 1, 4, rapid.ID).Draw(t, "waiting"),
	}
	a.LastPurchase = around("last purchase", time.Second)
	a.Observe(policy.Sold, rapid.SampledFrom([]int{0, 20, 5000}).Draw(t, "readable"), epoch.Add(-time.Second))
	if rarely("down") {
		a.Observe(policy.Failed, policy.DownAfter, epoch.Add(-drawDuration(t, "down for", 0, 2*policy.TrialEvery)))
	}
	if rarely("out of funds") {
		a.Fault, a.FaultTrialAt = policy.OutOfFunds, around("trial", policy.TrialEvery)
	}
	if rarely("throttled") {
		a.ThrottledSince, a.ThrottledUntil = epoch.Add(-time.Minute), around("throttled until", 20*time.Second)
	}
	if rarely("spend limit") {
		a.SpendLimit, a.Spent = 5000, rapid.Int64Range(0, 6000).Draw(t, "spent")
		a.LearnPrice("ground", price, epoch)
	}
	return a
}

// The dispatcher reads only as much of each queue as Room asks for, unless it must choose a trial.
func TestRoomIsEnoughToDecide(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, parked := drawAccount(t), drawBacklog(t, policy.Needs...)
		for i := range parked {
			parked[i].Class, parked[i].Caller = min(parked[i].Class, policy.High), "a" // Long queues.
			parked[i].Since = epoch.Add(time.Duration(i-len(parked)) * time.Second)
		}
		limit := rapid.IntRange(1, 30).Draw(t, "limit")
		var read []policy.Work
		counts := map[[2]int]int{}
		for _, w := range parked {
			queue := [2]int{int(w.Need), int(w.Class)}
			if counts[queue]++; counts[queue] <= a.Room(w.Need, limit, epoch)+1 || a.ChoosesTrial(w.Need, epoch) {
				read = append(read, w)
			}
		}
		release := func(a policy.Account, offered []policy.Work) (released []policy.Work) {
			for _, r := range a.Release(offered, limit, limit, epoch) {
				released = append(released, offered[r.Index])
			}
			return released
		}
		require.Equal(t, release(a, parked), release(a, read))
	})
}

func TestNextChangeIsNeverLate(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a := drawAccount(t)
		wait := a.NextChange(time.Hour, epoch)
		require.Equal(t, a.Releasable(epoch), wait <= 0, "rounds would spin, or not start")
		if wait > 0 {
			for _, before := range []time.Duration{wait / 2, wait - 1} {
				require.False(t, a.Releasable(epoch.Add(before)), "work can go after %s, not %s", before, wait)
			}
		}
	})
}
