package webhook

import (
	"encoding/json/v2"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// kind is what a test's receiver may refuse an event for. poisoned stands for anything that the sender cannot see,
// such as the order's id, and travels as the revision.
type kind struct {
	eventType, shop string
	poisoned        bool
}

var (
	atOnce = newEventBounds.usual

	good     = kind{eventType: "intent.purchased"}
	poisoned = kind{eventType: "intent.purchased", poisoned: true}
)

// picky is a world with one endpoint, whose receiver refuses some events.
type picky struct {
	*world

	id       uuid.UUID
	receiver *receiver
	refuses  func(kind) bool
	intents  map[string]uuid.UUID // by shop

	down     atomic.Bool
	accepted atomic.Int64
	wanted   int // the number of added events that the receiver would accept
}

func newPicky(t *testing.T, refusal int, refuses func(kind) bool) *picky {
	t.Helper()
	p := &picky{world: newWorld(t), refuses: refuses, intents: map[string]uuid.UUID{}}
	for _, p.shop = range []string{"", "north", "south"} {
		p.intents[p.shop] = p.buy().ID
	}
	p.receiver = newReceiver(t)
	p.receiver.will(func(w http.ResponseWriter, r *http.Request) {
		var e Event
		if err := json.UnmarshalRead(r.Body, &e); err != nil {
			t.Errorf("decoding an event: %v", err)
		}
		if p.down.Load() || refuses(kind{e.Type, e.Data.Shop, e.Data.Revision != nil}) {
			w.WriteHeader(refusal)
			return
		}
		p.accepted.Add(1)
	})
	p.id, _ = p.endpoint(p.receiver.url)
	return p
}

func isPoisoned(k kind) bool { return k.poisoned }

// add queues the events of a pattern, in its order, n times.
func (p *picky) add(n int, pattern ...kind) {
	p.t.Helper()
	var types []string
	var intents []uuid.UUID
	var poison []bool
	for _, k := range slices.Repeat(pattern, n) {
		types, intents, poison = append(types, k.eventType), append(intents, p.intents[k.shop]), append(poison, k.poisoned)
		if !p.refuses(k) {
			p.wanted++
		}
	}
	p.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id, revision, due_since)
		SELECT $1, gen_random_uuid(), type, intent_id, CASE WHEN poisoned THEN 1 END, now() + n * interval '1 microsecond'
		FROM unnest($2::text[], $3::uuid[], $4::boolean[]) WITH ORDINALITY AS t (type, intent_id, poisoned, n)`, p.id, types, intents, poison)
}

// rest lets one rest of the endpoint pass, and returns the number of requests that follow it. All retries become due too,
// which is the worst case.
func (p *picky) rest() (requests int) {
	p.t.Helper()
	before := len(p.receiver.all())
	p.later()
	p.ring(p.id)
	return len(p.receiver.all()) - before
}

func (p *picky) requireAllArrived() {
	p.t.Helper()
	require.EqualValues(p.t, p.wanted, p.accepted.Load(), "%d events were given up", p.count(countGivenUp))
}

func TestOtherEventsArriveWithinOneRest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ refused, status int }{{10, 422}, {10, 503}, {50, 404}, {50, 429}, {600, 422}, {600, 500}} {
		t.Run(fmt.Sprintf("%d get %d", c.refused, c.status), func(t *testing.T) {
			t.Parallel()
			p := newPicky(t, c.status, isPoisoned)
			p.add(c.refused, poisoned)
			for _, events := range []int{0, 0, 0, 96, 1, 0, 1} {
				p.add(events, good)
				p.rest()
				p.requireAllArrived()
			}
		})
	}
}

func TestAnEventBetweenAFewRefusedOnesArrivesWithinOneRest(t *testing.T) {
	t.Parallel()
	p := newPicky(t, http.StatusInternalServerError, isPoisoned)
	for range 5 {
		p.add(1, poisoned)
		p.rest()
		p.add(1, poisoned, poisoned, good, poisoned, poisoned)
		p.rest()
		p.requireAllArrived()
	}
}

func TestARefusedTypeOrShopDelaysNoOther(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			types, shops := []string{"label.voided", "intent.purchased", "intent.rejected"}, []string{"north", "south", ""}
			refuses := func(k kind) bool { return k.eventType == types[0] }
			if seed%2 == 1 {
				refuses = func(k kind) bool { return k.shop == shops[0] }
			}
			p := newPicky(t, []int{400, 422, 500, 503}[seed/2], refuses)
			draw := func(refused bool) kind {
				for {
					if k := (kind{eventType: types[random.IntN(3)], shop: shops[random.IntN(3)]}); refuses(k) == refused {
						return k
					}
				}
			}
			for range 4 {
				p.add(random.IntN(100), draw(true), draw(true))
				p.add(1+random.IntN(40), draw(false))
				p.add(random.IntN(100), draw(true))
				p.ring(p.id)
				p.rest()
				p.requireAllArrived()
			}
		})
	}
}

func TestProbesFindEventsThatOnlyTheReceiverCanTellApart(t *testing.T) {
	t.Parallel()
	p := newPicky(t, http.StatusInternalServerError, isPoisoned)
	p.add(atOnce, poisoned)
	p.add(150, good)
	p.add(100, poisoned)
	// The events' ids are random, and every second probe has a chance of 60%. The newest events would take 100 rests.
	for rests := 0; rests < 60 && p.accepted.Load() == 0; rests++ {
		p.rest()
	}
	require.Positive(t, p.accepted.Load())
}

func TestRefusedEventsDoNotRestTheEndpoint(t *testing.T) {
	t.Parallel()
	for _, status := range []int{422, 500, 503} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			t.Parallel()
			p := newPicky(t, status, isPoisoned)
			p.add(200, good, good, poisoned)
			p.ring(p.id)
			p.requireAllArrived()
		})
	}
}

func TestRejectedRetriesDoNotRestTheEndpoint(t *testing.T) {
	t.Parallel()
	p := newPicky(t, http.StatusInternalServerError, isPoisoned)
	p.add(100, good, poisoned)
	p.ring(p.id)
	p.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	p.ring(p.id)
	require.Equal(t, 100, p.count(countDue+` AND failures >= 2`))
	p.add(1, good)
	p.ring(p.id)
	p.requireAllArrived()
}

func TestAReceiverThatIsDownGetsOnlyProbes(t *testing.T) {
	t.Parallel()
	for _, status := range []int{404, 429, 500, 503} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			t.Parallel()
			p := newPicky(t, status, isPoisoned)
			p.down.Store(true)
			for range 8 { // The first rounds are small, so they could all have been refused for their events.
				p.add(5, good)
				p.rest()
			}
			require.LessOrEqual(t, len(p.receiver.all()), 2*atOnce+retryBounds.usual, "each has been sent once, and some again")
			p.add(200, good)
			for range 6 {
				require.LessOrEqual(t, p.rest(), 2, "a new event and a retry")
			}
			p.add(20, good, kind{eventType: "label.voided"}, kind{eventType: "intent.failed", shop: "north"}, kind{eventType: "test", shop: "south"})
			p.sender = p.newSender(zap.NewNop(), loopback...)
			for range 6 {
				require.LessOrEqual(t, p.rest(), 4, "three new events and a retry")
			}
			p.down.Store(false)
			p.rest()
			p.requireAllArrived()
		})
	}
}

func TestRetriesAloneShowThatAReceiverIsUnavailable(t *testing.T) {
	t.Parallel()
	p := newPicky(t, http.StatusServiceUnavailable, isPoisoned)
	p.add(200, good)
	p.exec(`UPDATE webhook_deliveries SET failures = 1`)
	p.down.Store(true)
	require.Equal(t, []int{retryBounds.usual, 1, 1}, []int{p.rest(), p.rest(), p.rest()})
}

func TestTheLogSaysWhenAnEndpointStartsAndStopsFailing(t *testing.T) {
	t.Parallel()
	p := newPicky(t, http.StatusUnprocessableEntity, isPoisoned)
	core, logs := observer.New(zap.InfoLevel)
	p.sender = p.newSender(zap.New(core), loopback...)
	for _, k := range []kind{good, poisoned, poisoned, poisoned, good, good} {
		p.add(1, k)
		p.rest()
	}
	entries := logs.All()
	require.Len(t, entries, 2)
	require.Equal(t, "a webhook endpoint is failing", entries[0].Message)
	require.Equal(t, map[string]any{"endpoint_id": p.id.String(), "error": "refused with 422"}, entries[0].ContextMap())
	require.Equal(t, "a webhook endpoint accepts events again", entries[1].Message)
}

func TestAProbeIsChosenFromBothEndsOfALongBacklog(t *testing.T) {
	t.Parallel()
	refused := kind{eventType: "label.voided"}
	for name, before := range map[string]int{"Oldest": 2 * atOnce, "Newest": 2*candidatesPerEnd + 2*atOnce} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPicky(t, http.StatusInternalServerError, func(k kind) bool { return k == refused })
			p.add(before, refused)
			p.add(1, good)
			p.add(2*candidatesPerEnd+4*atOnce-before, refused)
			p.ring(p.id)
			p.rest()
			p.requireAllArrived()
		})
	}
}
