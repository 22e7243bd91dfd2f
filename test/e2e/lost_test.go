package e2e

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
)

var purchaseRoute = regexp.MustCompile(`/(label|ship|shipments)$`)

const lossEvery = 4

// lossyGateway responds with 504 to the first purchase of every fourth parcel, alternately after and
// before the sale. The three parcels in between can close the circuit breaker.
type lossyGateway struct {
	mu   sync.Mutex
	seen map[string]bool
	sold []string // the references whose response was lost after the sale
}

func (g *lossyGateway) around(carrier http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		lose, sell := false, false
		if purchaseRoute.MatchString(r.URL.Path) {
			lose, sell = g.decide(string(sentReference.Find(body)))
		}
		if !lose {
			carrier.ServeHTTP(w, r)
			return
		}
		if sell {
			carrier.ServeHTTP(httptest.NewRecorder(), r)
		}
		w.WriteHeader(http.StatusGatewayTimeout)
	})
}

func (g *lossyGateway) decide(reference string) (lose, sell bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.seen[reference] {
		return false, false
	}
	g.seen[reference] = true
	if len(g.seen)%(2*lossEvery) == 1 {
		g.sold = append(g.sold, reference)
	}
	return len(g.seen)%lossEvery == 1, len(g.seen)%(2*lossEvery) == 1
}

// replacingFedEx searches, and replaces the labels that it finds.
func replacingFedEx() realCarrier {
	c := realCarriers["fedex"]
	c.entry = `class: blind, account: "740561073", tracking_secret_env: CARRIER_SECRET, ` +
		`options: {client_id: us, tracking_client_id: track, replace_lost_labels: true}`
	return c
}

// TestLostResponses loses two responses at each carrier.
func TestLostResponses(t *testing.T) {
	t.Parallel()
	loseResponses(t, 2, time.Second)
}

// TestManyLostResponses logs how many of 200 lost responses need an operator.
func TestManyLostResponses(t *testing.T) {
	t.Parallel()
	loseResponses(t, 200, 30*time.Second)
}

func loseResponses(t *testing.T, losses int, reviewAfter time.Duration) {
	t.Helper()
	for name, tt := range map[string]struct {
		carrier realCarrier
		faults  simulator.Faults
	}{
		"USPSHonoursTheKey":  {realCarriers["usps"], simulator.Faults{Mode: simulator.Keyed}},
		"USPSIgnoresTheKey":  {realCarriers["usps"], simulator.Faults{Mode: simulator.Lookup}},
		"UPS":                {realCarriers["ups"], simulator.Faults{}},
		"UPSMissesFalsely":   {realCarriers["ups"], simulator.Faults{SearchMiss: 0.9}},
		"FedEx":              {replacingFedEx(), simulator.Faults{}},
		"FedExMissesFalsely": {replacingFedEx(), simulator.Faults{SearchMiss: 0.9}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			gateway := &lossyGateway{seen: map[string]bool{}}
			tt.carrier.entry += endlessDoubt
			box := startCarrier(t, tt.faults, hooks{around: gateway.around})
			s := newStack(t, box, settings{
				carriers: writeEntries(t, "real", tt.carrier.yaml("real", box.url, time.Second)),
				env:      []string{"CARRIER_SECRET=s3cret", "WAYBILL_REVIEW_AFTER=" + reviewAfter.String()},
			})
			s.startAPI()
			s.startWorker()
			for n := range lossEvery * losses {
				a, err := s.submit(t.Context(), tt.carrier.order("real", 40*(n+1)))
				require.NoError(t, err)
				require.Equal(t, http.StatusAccepted, a.status, "%s", a.body)
			}
			truthful := tt.faults.SearchMiss == 0
			var unsold int
			reviewed := map[string]bool{} // includes the sold labels that a later search resolved
			rig.Drain(t, "only manual review is left", func() int {
				busy := s.count(`SELECT count(*) FROM label_intents WHERE finished_at IS NULL AND settled_by IS DISTINCT FROM 'person'`)
				var sold []string
				sold, unsold = s.awaitingReview(gateway)
				for _, reference := range sold {
					reviewed[reference] = true
				}
				if truthful {
					return busy + len(sold)
				}
				return busy
			})
			t.Logf("%d responses lost, %d after the sale; an operator was needed for %d sold and %d unsold", losses, losses/2, len(reviewed), unsold)
			if tt.carrier.kind == "usps" {
				require.Zero(t, unsold)
			} else {
				require.Equal(t, losses/2, unsold, "a miss never allows a purchase")
			}

			s.key = s.createKeyFor("operations", "operator")
			rig.Drain(t, "every parcel has its label", func() int {
				s.settleFromLedger(tt.carrier)
				return s.count(fmt.Sprintf(`SELECT abs(%d - count(*)) FROM label_intents WHERE state = 'purchased'`, lossEvery*losses))
			})
			s.requireOneLiveLabelEach()
			if truthful {
				s.awaitCount(lossEvery*losses, `SELECT count(*) FROM label_documents`)
			}
		})
	}
}

type doubtful struct {
	ID, Reference, Account string
	Attempts               int
}

func (s *stack) inReview() []doubtful {
	s.t.Helper()
	rows, _ := s.db.Query(s.t.Context(), `
		SELECT intent_id::text, reference, called_account, attempts FROM label_intents WHERE settled_by = 'person'`)
	list, err := pgx.CollectRows(rows, pgx.RowToStructByPos[doubtful])
	require.NoError(s.t, err)
	return list
}

func (s *stack) awaitingReview(g *lossyGateway) (sold []string, unsold int) {
	s.t.Helper()
	list := s.inReview()
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, i := range list {
		if slices.Contains(g.sold, i.Reference) {
			sold = append(sold, i.Reference)
		}
	}
	return sold, len(list) - len(sold)
}

// live returns the labels in the ledger that are not void, by reference.
func (c *carrierBox) live() map[string][]simulator.Entry {
	c.t.Helper()
	voids, charges := c.voids(), c.charges()
	for reference, labels := range charges {
		charges[reference] = slices.DeleteFunc(labels, func(l simulator.Entry) bool {
			return slices.ContainsFunc(voids[reference], func(v simulator.Entry) bool { return v.LabelID == l.LabelID })
		})
	}
	return charges
}

// settleFromLedger acts as an operator with the carrier's portal, while the searches continue. A
// verdict that a search has outdated is refused.
func (s *stack) settleFromLedger(c realCarrier) {
	s.t.Helper()
	list, live := s.inReview(), s.carrier.live()
	for _, i := range list {
		verdict := map[string]any{"verdict": "not_bought_try_again", "actor": "ops", "why": "portal", "attempts": i.Attempts}
		for _, l := range live[i.Reference] {
			verdict["verdict"], verdict["account"], verdict["service"] = "bought", i.Account, c.service
			verdict["carrier_label_id"], verdict["tracking_no"], verdict["currency"], verdict["cost_unknown"] = l.LabelID, l.TrackingNo, "USD", true
		}
		body, err := json.Marshal(verdict)
		require.NoError(s.t, err)
		a, err := s.do(s.t.Context(), http.MethodPost, s.api().URL+"/v1/intents/"+i.ID+"/settle", string(body),
			"Idempotency-Key", fmt.Sprint(i.ID, ":", i.Attempts), "Content-Type", "application/json")
		require.NoError(s.t, err)
		require.Contains(s.t, []string{"200", "409 not_settleable", "400 invalid_request"}, a.said(), "%s", a.body)
	}
}

// requireOneLiveLabelEach compares the ledger with the database: each parcel's only live label is the
// delivered one, and every other charge is on record as discarded.
func (s *stack) requireOneLiveLabelEach() {
	s.t.Helper()
	s.awaitSettled()
	live := s.carrier.live()
	for _, i := range s.intents() {
		require.Len(s.t, live[i.Reference], 1, i.Key)
		require.Equal(s.t, i.TrackingNo, live[i.Reference][0].TrackingNo, i.Key)
	}
	charges := 0
	for _, labels := range s.carrier.charges() {
		charges += len(labels)
	}
	require.Equal(s.t, charges-len(live), s.count(`SELECT count(*) FROM labels WHERE discarded = 'response_lost' AND void_state = 'voided'`))
}
