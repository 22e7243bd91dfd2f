package e2e

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/simulator"
)

// TestVoids: every label is asked to be void by many at once, and the carrier hangs up on the first
// call for each after it has carried it out. Each is void once, at the carrier and with us.
func TestVoids(t *testing.T) {
	t.Parallel()
	const orders, askers = 8, 4
	var cut sync.Map
	hangUpOnce := func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, again := cut.LoadOrStore(r.URL.Path, true); again || !strings.HasSuffix(r.URL.Path, "/void") {
				next.ServeHTTP(w, r)
				return
			}
			next.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		})
	}
	carrier := startCarrier(t, simulator.Faults{}, hooks{around: hangUpOnce})
	s := newStack(t, carrier, settings{})
	s.startAll()
	require.NoError(t, s.submitAll(1, orders+1))
	require.Equal(t, ended{purchased: orders}, requireTruth(s))

	var clients errgroup.Group
	for _, id := range s.labels() {
		for range askers {
			clients.Go(func() error {
				a, err := s.do(t.Context(), http.MethodDelete, s.api().URL+"/v1/labels/"+id, "")
				if err == nil {
					require.Contains(t, []int{http.StatusAccepted, http.StatusOK}, a.status, a.body)
				}
				return err
			})
		}
	}
	require.NoError(t, clients.Wait())
	s.awaitCount(orders, `SELECT count(*) FROM labels WHERE void_state = 'voided' AND voided_at IS NOT NULL`)

	voids := carrier.voids()
	require.Len(t, voids, orders)
	for reference, entries := range voids {
		require.Len(t, entries, 1, reference)
	}
	require.Equal(t, orders, s.count(`SELECT count(*) FROM river_job WHERE kind = 'void_label'`), "one job a label")
	require.Equal(t, 2*orders, s.count(`SELECT count(*) FROM carrier_calls WHERE kind = 'void'`), "a lost answer, and its repeat")
	require.Equal(t, ended{purchased: orders}, requireTruth(s), "what was bought, and answered, stays so")
}

// reprint is the next version of an order, which wants the label before it voided.
func (o order) reprint() order {
	o.key = strings.Replace(o.key, ":v1", ":v2", 1)
	o.body = strings.Replace(o.body, `"parcel_no": 1`, `"parcel_no": 1, "label_version": 2, "void_previous": true`, 1)
	return o
}

// TestWorkerKilledDuringAReprint: the worker dies while a reprint is at the carrier, which has charged for it.
// By the carrier's own ledger, the label before is void after the reprint was sold; where nobody knows whether it
// was, the label before lives.
func TestWorkerKilledDuringAReprint(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			hanging := make(chan struct{}, 1)
			carrier := startCarrier(t, simulator.Faults{Mode: class}, hooks{hangs: func() { hanging <- struct{}{} }})
			s := newStack(t, carrier, settings{class: class, lease: takeoverLease, timeout: takeoverTimeout, processing: time.Second})
			s.startAPI()
			patient := s.startPatientWorker()
			_, err := s.submit(t.Context(), orderOf(1))
			require.NoError(t, err)
			require.Equal(t, ended{purchased: 1}, requireTruth(s))
			patient.terminate()

			first := s.startWorker()
			require.NoError(t, carrier.sim.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.HangAfterCharge, Count: 1}}}))
			a, err := s.submit(t.Context(), orderOf(1).reprint())
			require.NoError(t, err)
			require.Equal(t, http.StatusAccepted, a.status, string(a.body))
			<-hanging
			first.Kill()
			require.Equal(t, 1, s.count(`SELECT count(*) FROM labels WHERE void_state = 'none'`))
			s.startWorker()
			if class == simulator.Blind {
				require.Equal(t, ended{purchased: 1, inDoubt: 1}, requireTruth(s))
				require.Equal(t, 1, s.count(`SELECT count(*) FROM labels WHERE void_state = 'none'`))
				require.Empty(t, carrier.voids())
				return
			}
			require.Equal(t, ended{purchased: 2}, requireTruth(s))
			s.awaitCount(1, `SELECT count(*) FROM labels WHERE label_version = 1 AND void_state = 'voided'`)
			intents := s.intents()
			was, now := intents[orderOf(1).key].Reference, intents[orderOf(1).reprint().key].Reference
			voids := carrier.voids()
			require.Len(t, voids, 1)
			require.Len(t, voids[was], 1)
			require.Greater(t, voids[was][0].Seq, carrier.charges()[now][0].Seq, "void before the next was sold")
		})
	}
}

// labels are the ids of all labels.
func (s *stack) labels() (ids []string) {
	s.t.Helper()
	require.NoError(s.t, s.db.QueryRow(s.t.Context(), `SELECT array_agg(label_id::text) FROM labels`).Scan(&ids))
	return ids
}
