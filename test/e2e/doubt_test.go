package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// failingGateway responds with 504 to a share of the purchases. Every second one of those is sold all the same. Quotes
// keep working, so a probe says nothing about the fault.
type failingGateway struct {
	mu     sync.Mutex
	random *rand.Rand
	share  float64
	failed int
}

func (g *failingGateway) around(carrier http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		fail := purchaseRoute.MatchString(r.URL.Path) && g.random.Float64() < g.share
		if fail {
			g.failed++
		}
		sell := g.failed%2 == 0 && g.share < 1
		g.mu.Unlock()
		switch {
		case !fail:
			carrier.ServeHTTP(w, r)
			return
		case sell:
			carrier.ServeHTTP(httptest.NewRecorder(), r)
		}
		w.WriteHeader(http.StatusGatewayTimeout)
	})
}

// TestDoubtBudget sends 200 orders with a healthy alternative to a UPS account whose outcomes are unknown, and logs how
// many need a person. Searches miss until all orders have been dealt with.
func TestDoubtBudget(t *testing.T) {
	t.Parallel()
	const orders, budget = 200, 10
	for _, outage := range []bool{false, true} {
		for _, shipAnyway := range []bool{false, true} {
			t.Run(fmt.Sprintf("Outage=%t,ShipAnyway=%t", outage, shipAnyway), func(t *testing.T) {
				t.Parallel()
				gateway := &failingGateway{random: rand.New(rand.NewPCG(1, 1)), share: 0.3}
				ups, spare := realCarriers["ups"], realCarriers["easypost"]
				if outage {
					gateway.share = 1
				}
				if shipAnyway {
					ups.entry += ", ship_anyway: {daily_limit_cents: 20000, after: 10s}"
				}
				box := startCarrier(t, simulator.Faults{SearchMiss: 1}, hooks{around: gateway.around})
				other := startCarrier(t, simulator.Faults{Mode: spare.mode}, hooks{})
				s := newStack(t, box, settings{
					carriers: writeEntries(t, "ups", ups.yaml("ups", box.url, time.Second), spare.yaml("spare", other.url, time.Second)),
					env:      []string{"CARRIER_SECRET=s3cret", "WAYBILL_REVIEW_AFTER=1s"},
				})
				s.startAPI()
				submit := func(n int) {
					o := ups.order("ups", 40*(n+1))
					o.body = strings.Replace(o.body, `"carrier": "ups"`,
						`"carrier": "ups", "failover": {"alternatives": [{"carrier": "spare", "service": "GroundAdvantage"}]}`, 1)
					a, err := s.submit(t.Context(), o)
					require.NoError(t, err)
					require.Equal(t, http.StatusAccepted, a.status, "%s", a.body)
				}
				if outage {
					s.startWorker()
					s.overAnHour(orders, submit)
				} else {
					for n := range orders {
						submit(n)
					}
					s.startWorker()
				}
				s.awaitCount(0, `SELECT count(*) FROM label_intents WHERE finished_at IS NULL AND settled_by IS DISTINCT FROM 'person'`)

				reviews := len(s.inReview())
				t.Logf("%d of %d orders need a person; %d calls were risked", reviews, orders, s.count(`SELECT count(*) FROM risked_calls`))
				require.Equal(t, orders-reviews, s.count(`SELECT count(*) FROM labels WHERE discarded IS NULL`))
				if shipAnyway {
					require.Zero(t, reviews)
				} else {
					require.Positive(t, reviews)
					require.LessOrEqual(t, reviews, budget)
					s.requireNoSecondLabel(box.charges(), other.charges())
				}

				require.NoError(t, box.sim.SetFaults(simulator.Faults{}))
				rig.Await(t, "every lost label is delivered or void", func() bool {
					s.exec(`UPDATE intent_searches SET next_at = now() WHERE next_at > now() + interval '2 seconds'`)
					s.exec(`UPDATE risked_calls SET next_at = now() WHERE next_at > now() + interval '2 seconds'`)
					live := 0
					for _, labels := range box.live() {
						live += len(labels)
					}
					return live == s.count(`SELECT count(*) FROM labels WHERE carrier = 'ups' AND void_state = 'none'`)
				})
				s.requireNoSecondLabel(box.live(), other.live())
			})
		}
	}
}

// overAnHour submits the orders one at a time. Between them, the dispatcher's stored times move back, by an hour in all.
func (s *stack) overAnHour(orders int, submit func(n int)) {
	s.t.Helper()
	for n := range orders {
		submit(n)
		s.awaitCount(0, `SELECT count(*) FROM label_intents WHERE state = 'pending'`)
		s.exec(testdb.AgeBreakers, time.Hour/time.Duration(orders))
	}
}

func (s *stack) requireNoSecondLabel(first, second map[string][]simulator.Entry) {
	s.t.Helper()
	for _, i := range s.intents() {
		require.LessOrEqual(s.t, len(first[i.Reference])+len(second[i.Reference]), 1, i.Key)
	}
}

func (s *stack) exec(sql string, args ...any) {
	s.t.Helper()
	testdb.Exec(s.t, s.db, sql, args...)
}
