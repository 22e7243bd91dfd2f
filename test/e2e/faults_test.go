package e2e

import (
	"encoding/json/v2"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
)

// everyFault is every way in which the carrier can fail, a few times each.
func everyFault(times int, probability float64) []simulator.Rule {
	var rules []simulator.Rule
	for _, fault := range []simulator.Fault{
		simulator.Refuse, simulator.RateLimited,
		simulator.ErrorBeforeCharge, simulator.ErrorAfterCharge,
		simulator.ResetBeforeCharge, simulator.ResetAfterCharge,
		simulator.HangBeforeCharge, simulator.HangAfterCharge,
		simulator.Malformed, simulator.Truncated,
		simulator.WrongReference, simulator.NoTracking,
		simulator.OverPrice, simulator.ChargeLate,
	} {
		rules = append(rules, simulator.Rule{Fault: fault, Probability: probability, Count: times})
	}
	return rules
}

// neverPause keeps a run of planted unreadable responses from pausing the account.
const neverPause = "WAYBILL_PAUSE_AFTER_UNREADABLE=1000000"

// TestEveryFault: the carrier fails in every way it can, some hundred times altogether, and the truth
// holds for each class of carrier.
func TestEveryFault(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			const times = 4
			carrier := startCarrier(t, simulator.Faults{
				Mode: class, LatencyMS: 2, LatencySpreadMS: 10, LateMS: 500, Rules: everyFault(times, 0.05),
			}, hooks{})
			set := settings{class: class, lease: shortLease, timeout: shortTimeout}
			if class == simulator.Blind {
				// A call that takes long for no other reason than a busy machine would be in doubt too.
				set.lease, set.timeout = 24*time.Second, 10*time.Second
			}
			// An order may draw several faults in a row, which the default limits would send to manual review.
			set.env = []string{"WAYBILL_MAX_CHARGEABLE_CALLS=50", "WAYBILL_MAX_UNREADABLE_CALLS=50", neverPause}
			s := newStack(t, carrier, set)
			s.startAll()
			orders := 300
			require.NoError(t, s.submitAll(1, orders+1))
			// Chance decides when a fault happens, not whether: orders are sent until all have.
			for s.awaitSettled(); len(s.faultsLeft()) > 0; s.awaitSettled() {
				require.NoError(t, s.submitAll(orders+1, orders+51))
				orders += 50
			}
			if class == simulator.Blind {
				// The last late charge may be still to come. Nine of the kinds charge for what stays
				// in doubt; three of those that stay in doubt do not, and one is refused.
				rig.Await(t, "all charges are made", func() bool {
					return len(carrier.charges()) >= orders-4*times
				})
			}
			got := requireTruth(s)

			require.Equal(t, orders, got.purchased+got.rejected+got.inDoubt, "nothing was given up")
			charges := len(carrier.charges())
			if class == simulator.Blind {
				require.Equal(t, ended{purchased: orders - 13*times, rejected: 2 * times, inDoubt: 11 * times}, got)
				require.Equal(t, orders-4*times, charges)
				return
			}
			// A label above the limit is voided, and every unknown outcome is resolved.
			discarded := s.count(`SELECT count(*) FROM labels WHERE discarded IS NOT NULL`)
			require.Zero(t, got.inDoubt)
			require.LessOrEqual(t, discarded, times)
			require.LessOrEqual(t, got.rejected-discarded, times)
			require.Equal(t, got.purchased+discarded, charges)
		})
	}
}

// faultsLeft asks the carrier which of its rules are not spent.
func (s *stack) faultsLeft() []simulator.Rule {
	s.t.Helper()
	a, err := s.do(s.t.Context(), http.MethodGet, s.carrier.url+"/_sim/faults", "")
	require.NoError(s.t, err)
	var faults simulator.Faults
	require.NoError(s.t, json.Unmarshal(a.body, &faults))
	return faults.Rules
}
