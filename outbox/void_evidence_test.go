package outbox

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/void"
	"waybill/test/accounts"
	"waybill/test/simbench"
)

// voidsThrough voids one label of a real adapter in place of the fake carrier's.
type voidsThrough struct {
	*fakeCarrier

	adapter carrier.Carrier
	labelID string
}

func (c voidsThrough) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	r.LabelID = c.labelID
	return c.adapter.Void(ctx, r)
}

// voidAtEasyPost requests the void of a label that the simulator has sold through the EasyPost adapter.
func voidAtEasyPost(t *testing.T) (*voiding, query.Label, *accounts.Set) {
	t.Helper()
	v, label := setupVoiding(t)
	set := accounts.Start(t)
	sold := set.Buy(t.Context(), "easypost", simbench.Shipment(accounts.Ground["easypost"]))
	require.Equal(t, carrier.Bought, sold.Outcome)
	c := voidsThrough{v.carrier, set.Adapter("easypost"), sold.Label.ID}
	v.voider = v.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: c, Timeout: v.box.cfg.Lease / 3}})
	v.ask(label.ID)
	return v, label, set
}

// refuseVoids refuses every void, and responds to reads with the status. With status 0, reads work.
func refuseVoids(set *accounts.Set, readStatus int) {
	set.Intercept(func(r *http.Request) (int, []byte) {
		if r.Method == http.MethodGet {
			return readStatus, nil
		}
		return http.StatusUnprocessableEntity, []byte(`{"error": {"code": "SHIPMENT.REFUND.UNAVAILABLE"}}`)
	})
}

// lookupFails is a carrier whose lookups fail.
type lookupFails struct {
	*fakeCarrier
}

func (lookupFails) Find(context.Context, carrier.Query) ([]carrier.Label, error) {
	return nil, errors.New("status 503")
}

func TestVoidIsRefusedOnlyOnEvidence(t *testing.T) {
	t.Parallel()

	t.Run("LostResponseWhileReadsFail", func(t *testing.T) {
		t.Parallel()
		v, label, set := voidAtEasyPost(t)
		set.Intercept(func(r *http.Request) (int, []byte) {
			set.Sim.ServeHTTP(httptest.NewRecorder(), r)
			return http.StatusBadGateway, nil
		})
		requireSnooze(t, v.work(label.ID))
		refuseVoids(set, http.StatusServiceUnavailable)
		requireSnooze(t, v.work(label.ID))
		require.Equal(t, void.Requested, v.now(label.ID).VoidState)
		refuseVoids(set, 0)
		require.NoError(t, v.work(label.ID))
		require.Equal(t, void.Voided, v.now(label.ID).VoidState)
	})

	t.Run("RealRefusalOnceReadsWork", func(t *testing.T) {
		t.Parallel()
		v, label, set := voidAtEasyPost(t)
		refuseVoids(set, http.StatusServiceUnavailable)
		requireSnooze(t, v.work(label.ID))
		refuseVoids(set, 0)
		require.NoError(t, v.work(label.ID))
		require.Equal(t, void.Refused, v.now(label.ID).VoidState)
		require.Equal(t, "SHIPMENT.REFUND.UNAVAILABLE", v.now(label.ID).VoidCode)
	})

	for _, status := range []int{http.StatusServiceUnavailable, http.StatusTooManyRequests} {
		t.Run("InDoubtIfReadsNeverWork/"+http.StatusText(status), func(t *testing.T) {
			t.Parallel()
			v, label, set := voidAtEasyPost(t)
			refuseVoids(set, status)
			v.exec(`UPDATE labels SET void_failures = $1`, void.Retries.Attempts-1)
			require.NoError(t, v.work(label.ID))
			require.Equal(t, void.InDoubt, v.now(label.ID).VoidState)
			require.Equal(t, "refusal_unconfirmed", v.now(label.ID).VoidCode)
		})
	}

	// A connector may refuse a repeated void without the code already_voided. Only the outbox's own lookup shows that.
	t.Run("LostResponseWhileLookupsFail", func(t *testing.T) {
		t.Parallel()
		v, label := setupVoiding(t)
		v.carrier.caps, v.carrier.voidLost = byLookup, true
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}, {State: carrier.VoidRefused, Code: "cancelled"}}
		healthy := v.voider
		v.voider = v.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: lookupFails{v.carrier}, Timeout: v.box.cfg.Lease / 3}})
		v.ask(label.ID)
		requireSnooze(t, v.work(label.ID))
		requireSnooze(t, v.work(label.ID))
		v.voider = healthy
		require.NoError(t, v.work(label.ID))
		require.Equal(t, void.Voided, v.now(label.ID).VoidState)
	})

	t.Run("LostResponseBeforeVoidsAreWithdrawn", func(t *testing.T) {
		t.Parallel()
		v, label := setupVoiding(t)
		notOffered := carrier.VoidResult{State: carrier.VoidRefused, Code: "not_offered"}
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}, notOffered, notOffered}
		v.ask(label.ID)
		requireSnooze(t, v.work(label.ID))
		requireSnooze(t, v.work(label.ID))
		v.exec(`UPDATE labels SET void_failures = $1`, void.Retries.Attempts-1)
		require.NoError(t, v.work(label.ID))
		require.Equal(t, void.InDoubt, v.now(label.ID).VoidState)
	})
}
