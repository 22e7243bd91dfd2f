package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
)

// Leases short enough to watch them end.
const (
	shortLease   = 1500 * time.Millisecond
	shortTimeout = 700 * time.Millisecond
)

// A test that interrupts one particular call needs it to reach the carrier, even on a busy machine.
const (
	takeoverLease   = 6 * time.Second
	takeoverTimeout = 4 * time.Second
)

var classes = []simulator.Mode{simulator.Keyed, simulator.Lookup, simulator.Blind}

// TestWorkerKilledInACall: a worker dies while its purchase is at the carrier, before or after the
// charge. Another takes over, and does what the class of the carrier allows.
func TestWorkerKilledInACall(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			hanging := make(chan struct{}, 2)
			carrier := startCarrier(t, simulator.Faults{Mode: class, Rules: []simulator.Rule{
				{Fault: simulator.HangBeforeCharge, Count: 1}, {Fault: simulator.HangAfterCharge, Count: 1},
			}}, hooks{hangs: func() { hanging <- struct{}{} }})
			s := newStack(t, carrier, settings{
				class: class, lease: takeoverLease, timeout: takeoverTimeout,
				// As long as the least time between two look-ups: the quiet period still ends.
				processing: time.Second,
			})
			s.startAPI()
			first := s.startWorker()
			for n := range 2 {
				_, err := s.post(t.Context(), s.api(), orderOf(n+1))
				require.NoError(t, err)
			}
			<-hanging
			<-hanging
			first.Kill()
			s.startWorker()

			want, charges := ended{purchased: 2}, 2
			if class == simulator.Blind {
				want, charges = ended{inDoubt: 2}, 1
			}
			require.Equal(t, want, requireTruth(s))
			require.Len(t, carrier.charges(), charges)
		})
	}
}

// TestFrozenWorker: a worker is frozen between the charge and its answer for longer than its lease.
// Another takes over; what the first brings when it is thawed doubles nothing.
func TestFrozenWorker(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			frozen := make(chan error, 1)
			toFreeze := make(chan *process, 1)
			carrier := startCarrier(t, simulator.Faults{Mode: class}, hooks{charged: func(simulator.Entry) {
				select {
				case p := <-toFreeze:
					frozen <- p.freeze()
				default: // It has happened.
				}
			}})
			s := newStack(t, carrier, settings{class: class, lease: takeoverLease, timeout: takeoverTimeout})
			s.startAPI()
			first := s.startWorker()
			toFreeze <- first
			_, err := s.post(t.Context(), s.api(), orderOf(1))
			require.NoError(t, err)
			require.NoError(t, <-frozen)
			s.startWorker()
			s.awaitSettled()

			first.thaw()
			s.awaitCount(1, `
				SELECT
					(SELECT count(*) FROM carrier_calls WHERE reason IN ('lost_lease', 'too_late')) +
					(SELECT count(*) FROM labels WHERE learned_by = 'late_call')`)
			got := requireTruth(s)
			if class == simulator.Blind {
				// The carrier's answer waits in the frozen worker's socket: thawed, it either reads
				// it, which settles the doubt, or first sees that its time is up.
				require.Contains(t, []ended{{purchased: 1}, {inDoubt: 1}}, got)
			} else {
				require.Equal(t, ended{purchased: 1}, got)
			}
			require.Len(t, carrier.charges(), 1)
		})
	}
}

// TestKilledUnderLoad: whatever is killed, whenever: workers and APIs die while hundreds of orders are
// under way, and others take their place.
func TestKilledUnderLoad(t *testing.T) {
	t.Parallel()
	for _, class := range []simulator.Mode{simulator.Keyed, simulator.Lookup} {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			const orders, every = 200, 50
			charges := make(chan struct{}, 2*orders)
			carrier := startCarrier(t, simulator.Faults{Mode: class, LatencyMS: 5, LatencySpreadMS: 40},
				hooks{charged: func(simulator.Entry) { charges <- struct{}{} }})
			s := newStack(t, carrier, settings{class: class, lease: shortLease, timeout: shortTimeout})
			apis := []*process{s.startAPI(), s.startAPI()}
			workers := []*process{s.startWorker(), s.startWorker()}

			accepted := make(chan error, 1)
			go func() { accepted <- s.submitAll(1, orders+1) }()
			for n := range 3 {
				for range every {
					<-charges
				}
				workers[0].Kill()
				workers = append(workers[1:], s.startWorker())
				if n == 1 {
					apis[0].Kill()
					s.startAPI()
				}
			}
			require.NoError(t, <-accepted)
			require.Equal(t, ended{purchased: orders}, requireTruth(s))
			require.Len(t, carrier.charges(), orders)
		})
	}
}
