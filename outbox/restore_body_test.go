package outbox

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
)

// refusingSeller gives one response to every purchase.
type refusingSeller struct {
	*seller

	response carrier.Result
}

func (s refusingSeller) Buy(context.Context, carrier.Purchase) carrier.Result { return s.response }

// A lost order that is accepted again may be normalised differently, for example after an upgrade. At an account that has
// only a key, its repeat then has another body than the lost call. Only a label may end such an order.
func TestALostOrderWithAnotherBodyIsRecoveredOrReviewed(t *testing.T) {
	t.Parallel()
	for name, response := range map[string]*carrier.Result{
		"Label":       nil,
		"KeyMismatch": {Outcome: carrier.Unknown, Code: carrier.CodeKeyMismatch},
		"Rejected":    &rejected,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, s := setupRestore(t, map[string]carrier.Capabilities{"key": keyed}), version(submission(), 1, "key")
			r.backUp()
			require.Equal(t, machine.Purchased, r.order(s).State)
			r.restore()
			s.Shipment.ShipTo.Company = "Hill Country Regional Medical"

			if response == nil {
				require.Equal(t, machine.Purchased, r.order(s).State)
			} else {
				r.use(map[string]purchase.Account{"key": {Carrier: refusingSeller{r.sellers["key"], *response}, Timeout: time.Second}})
				got := r.order(s)
				require.Equal(t, machine.InDoubt, got.State)
				require.Equal(t, machine.SettledByPerson, got.SettledBy)
			}
			r.requireLedger(1, "T1")
		})
	}
}
