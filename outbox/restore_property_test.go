package outbox

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
)

var restoreSeeds = flag.Int("restore.seeds", 16, "number of random histories that TestRestoreAtAnyPoint plays")

// request is something that a caller did, and does again after the restore.
type request struct {
	order accept.Submission

	// fate says how the order ended. A void is a request of its own.
	fate    fate
	refused int
	void    bool
}

type fate int

const (
	sold fate = iota
	refusedEverywhere
	expired
	cancelled
)

// randomHistory returns the requests of a few parcels, interleaved. The versions of a parcel keep their order.
func randomHistory(random *rand.Rand) (history []request) {
	var parcels [][]request
	for range 3 {
		first := submission()
		if random.IntN(2) == 0 {
			first.Parcel = first.Parcel.WithOrder("eu", fmt.Sprint("#", first.Parcel.OrderID), true)
		}
		var requests []request
		for n := range 1 + random.Int32N(4) {
			choices := []string{"sim", "b", "c", "sim/express"}
			random.Shuffle(len(choices), func(i, j int) { choices[i], choices[j] = choices[j], choices[i] })
			choices = choices[:1+random.IntN(3)]
			r := request{order: version(first, n+1, choices...), fate: fate(max(0, random.IntN(7)-3)), refused: random.IntN(len(choices))}
			r.order.VoidPrevious = n > 0 && random.IntN(3) > 0
			if r.fate == refusedEverywhere {
				r.refused = len(choices)
			}
			if requests = append(requests, r); r.fate == sold && random.IntN(4) == 0 {
				requests = append(requests, request{order: r.order, void: true})
			}
		}
		parcels = append(parcels, requests)
	}
	for len(parcels) > 0 {
		i := random.IntN(len(parcels))
		history, parcels[i] = append(history, parcels[i][0]), parcels[i][1:]
		parcels = slices.DeleteFunc(parcels, func(p []request) bool { return len(p) == 0 })
	}
	return history
}

// begin sends a request. If the order failed, so does this one unless its cause has passed.
func (r *restoreRig) begin(q request, passed bool) {
	s := q.order
	if !passed {
		r.refuse(s, q.refused)
		if q.fate == expired {
			s.BuyBy = time.Now().Add(-time.Hour)
		}
	}
	id := r.submit(s)
	switch {
	case q.void:
		r.drain()
		r.void(r.intent(id))
	case q.fate == cancelled && !passed:
		r.cancel(id)
	}
}

// TestRestoreAtAnyPoint restores a backup from a random point of a random history. The callers then repeat
// all their requests, or only the latest version's, in random order and at random times.
func TestRestoreAtAnyPoint(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*restoreSeeds) {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 33))
			r := setupRestore(t, map[string]carrier.Capabilities{"c": byLookup})
			history := randomHistory(random)
			backupAt := random.IntN(1 + random.IntN(len(history)))
			for i, q := range history {
				early := random.IntN(2) == 0
				if i == backupAt && early {
					r.backUp()
				}
				r.begin(q, false)
				if i == backupAt && !early {
					for range random.IntN(3) {
						r.round()
					}
					r.backUp()
				}
				r.drain()
			}
			charges, live := len(r.ledger.labels), r.ledger.live()

			later := func(q request, only func(request) bool) bool {
				return slices.ContainsFunc(history, func(o request) bool {
					p := o.order.Parcel
					p.LabelVersion = q.order.Parcel.LabelVersion
					return p == q.order.Parcel && o.order.Parcel.LabelVersion > p.LabelVersion && only(o)
				})
			}
			// Unless a later label shows otherwise, a repeated order that can now succeed is a wish for a label.
			passed := func(q request) bool {
				return q.fate == sold || later(q, func(o request) bool { return o.fate == sold })
			}
			repeats := slices.Clone(history[backupAt:])
			if random.IntN(3) == 0 {
				repeats = slices.DeleteFunc(repeats, func(q request) bool { return later(q, func(request) bool { return true }) })
			}
			random.Shuffle(len(repeats), func(i, j int) { repeats[i], repeats[j] = repeats[j], repeats[i] })
			clear(r.ledger.refused)
			r.restore()
			if pending := history[backupAt]; !passed(pending) {
				r.refuse(pending.order, pending.refused)
			}
			for _, q := range repeats {
				r.begin(q, passed(q))
				for range []int{0, 0, 2, 60}[random.IntN(4)] {
					if !r.round() {
						break
					}
				}
			}
			r.drain()

			r.requireLedger(charges, live...)
			for _, q := range repeats {
				got := r.intent(r.submit(q.order))
				require.True(t, got.State.Final(), "%s is %s", q.order.Key, got.State)
				require.Equal(t, q.fate == sold, got.State == machine.Purchased, "%s is %s", q.order.Key, got.State)
			}
			status := r.status()
			require.Zero(t, status.Unfinished+status.InReview+status.Checks+status.Bought)
		})
	}
}
