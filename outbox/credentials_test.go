package outbox

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
)

// useSecret restarts the worker with a secret that reaches the customer whose labels are in the ledger.
func (r *restoreRig) useSecret(digest int32, customer *ledger) {
	r.sellers["sim"].ledger = customer
	r.use(map[string]purchase.Account{"sim": {Carrier: r.sellers["sim"], Timeout: time.Second, Credentials: func() int32 { return digest }}})
}

func (r *restoreRig) requireReviewForTheSecret(got query.Intent) {
	r.t.Helper()
	require.Equal(r.t, machine.SettledByPerson, got.SettledBy)
	require.Equal(r.t, 1, r.count(`SELECT count(*) FROM carrier_calls WHERE intent_id = $1 AND reason = 'secret_changed'`, got.ID))
}

var resolving = map[string]carrier.Capabilities{"Key": keyed, "Lookup": byLookup, "KeyAndLookup": both}

func TestAnotherCustomersSecretProvesNothing(t *testing.T) {
	t.Parallel()
	for name, caps := range resolving {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, other := setupRestore(t, map[string]carrier.Capabilities{"sim": caps}), &ledger{labels: []*sale{{}, {}}}
			r.useSecret(1, r.ledger)
			r.order(submission())
			r.sellers["sim"].loses = 1
			id := r.submit(submission())
			r.round()

			r.useSecret(3, other)
			r.drain()
			r.requireReviewForTheSecret(r.intent(id))
			require.Len(t, other.labels, 2, "only its own earlier labels")
			require.Zero(t, r.reconsider(), "nothing has changed")
			require.Equal(t, machine.Purchased, r.order(submission()).State, "new orders do not depend on it")

			r.useSecret(5, r.ledger) // The first customer's new secret.
			require.Equal(t, 1, r.reconsider())
			r.drain()
			require.Equal(t, machine.Purchased, r.intent(id).State)
			require.Len(t, r.ledger.labels, 2)
		})
	}
}

func TestASecretThatIsReplacedDuringTheLastLookupProvesNothing(t *testing.T) {
	t.Parallel()
	r, other, digest := setupRestore(t, nil), &ledger{}, int32(1)
	account := r.sellers["sim"]
	r.use(map[string]purchase.Account{"sim": {Carrier: account, Timeout: time.Second, Credentials: func() int32 { return digest }}})
	account.loses = 1
	id := r.submit(submission())
	r.round()
	r.exec(`UPDATE label_intents SET empty_lookups = 5, last_lookup_at = now()`)
	account.beforeFind = func() { account.ledger, digest = other, 3 }
	r.drain()
	r.requireReviewForTheSecret(r.intent(id))
	require.Empty(t, other.labels)
}

// EasyPost reports another customer's shipment as an error. An outage must not look the same.
func TestLookupsThatFailUnderANewSecret(t *testing.T) {
	t.Parallel()
	for customer, want := range map[string]machine.Settler{"Same": machine.SettledByLookup, "Other": machine.SettledByPerson} {
		t.Run(customer, func(t *testing.T) {
			t.Parallel()
			r, s := setupRestore(t, nil), submission()
			r.useSecret(1, r.ledger)
			r.order(submission())
			r.sellers["sim"].loses = 1
			id := r.submit(s)
			r.round()
			r.useSecret(3, map[string]*ledger{"Same": r.ledger, "Other": {}}[customer])
			r.sellers["sim"].unknown = referenceOf(s)
			for range 10 {
				r.round()
			}
			require.Equal(t, want, r.intent(id).SettledBy)
			require.Len(t, r.ledger.labels, 2)
		})
	}
}

func TestARotatedSecretNeedsNoPerson(t *testing.T) {
	t.Parallel()
	for name, caps := range resolving {
		for _, charged := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r, otherCaller := setupRestore(t, map[string]carrier.Capabilities{"sim": caps}), submission()
				r.useSecret(1, r.ledger)
				otherCaller.CallerID = "returns"
				r.order(otherCaller)
				r.sellers["sim"].loses = 1
				id := r.submit(submission())
				r.round()
				if !charged {
					r.ledger.labels = r.ledger.labels[:1]
				}
				r.useSecret(3, r.ledger)
				r.drain()
				require.Equal(t, machine.Purchased, r.intent(id).State)
				r.requireLedger(2, "T1", "T2")
			})
		}
	}
}

// reprinter looks labels up as USPS does: it needs the order's destination, and does not name a cancelled label.
type reprinter struct{ *seller }

func (s reprinter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if q.Shipment.ShipTo.Country == "" {
		return nil, carrier.ErrInconclusive
	}
	found, err := s.seller.Find(ctx, q)
	for i, l := range found {
		if l.Voided {
			found[i] = carrier.Label{Reference: l.Reference, Voided: true}
		}
	}
	return found, err
}

func TestWhichLabelProvesASecret(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		// prepare gets the account's only label.
		prepare func(r *restoreRig, sold query.Intent)
		proves  bool
	}{
		"Cancelled": {func(r *restoreRig, sold query.Intent) { r.void(sold) }, true},
		"CancelledAtAnotherCustomer": {func(r *restoreRig, _ query.Intent) {
			r.ledger.labels[0].Voided = true // Waybill's label is live, so this one may be another label with the same key.
		}, false},
		"NewestIsErased": {func(r *restoreRig, _ query.Intent) {
			r.exec(`UPDATE label_intents SET erased_at = now(), request = '{}' WHERE intent_id = $1`, r.order(submission()).ID)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := setupRestore(t, nil)
			r.useSecret(1, r.ledger)
			tt.prepare(r, r.order(submission()))
			r.sellers["sim"].loses = 1
			id := r.submit(submission())
			r.round()
			r.ledger.labels = r.ledger.labels[:len(r.ledger.labels)-1]
			r.use(map[string]purchase.Account{"sim": {Carrier: reprinter{r.sellers["sim"]}, Timeout: time.Second, Credentials: func() int32 { return 3 }}})
			r.drain()
			if tt.proves {
				require.Equal(t, machine.Purchased, r.intent(id).State)
			} else {
				r.requireReviewForTheSecret(r.intent(id))
			}
		})
	}
}

func TestARecoveryChecksTheSecretOfTheBackup(t *testing.T) {
	t.Parallel()
	for name, caps := range resolving {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, lost, other := setupRestore(t, map[string]carrier.Capabilities{"sim": caps}), submission(), &ledger{}
			r.useSecret(1, r.ledger)
			r.order(submission())
			r.backUp()
			r.order(lost)
			r.restore()
			r.useSecret(3, other)
			r.requireReviewForTheSecret(r.order(lost))
			require.Empty(t, other.labels)

			r.useSecret(5, r.ledger)
			require.Equal(t, 1, r.reconsider())
			require.Equal(t, machine.Purchased, r.order(lost).State)
			require.Equal(t, machine.Purchased, r.order(submission()).State)
			r.requireLedger(3, "T1", "T2", "T3")
		})
	}
}
