package carriertest

import (
	"context"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func findsAll(t *testing.T, b Bench) {
	first, second := b.purchase("1"), b.purchase("2")
	second.Reference = first.Reference
	if b.Carrier.Capabilities().Lookup == nil {
		_, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: first.Reference})
		require.ErrorIs(t, err, carrier.ErrNoLookup)
		return
	}
	if b.byKey() {
		return
	}
	none, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: first.Reference})
	require.NoError(t, err)
	require.Empty(t, none)

	if b.Unique {
		first = b.prepared(t, first)
		second.RemoteID = first.RemoteID
	}
	one, two := b.buy(t.Context(), first), b.buy(t.Context(), second)
	requireBought(t, one)
	requireBought(t, two)

	found, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: first.Reference})
	require.NoError(t, err)
	require.Len(t, found, 2)
	for i, want := range []carrier.Result{one, two} {
		requireSameLabel(t, *want.Label, found[i])
	}
	if b.Unique {
		third := b.purchase("3")
		third.Reference = first.Reference
		made := b.Carrier.(carrier.Preparer).Prepare(t.Context(), third)
		require.True(t, made.Sold)
		require.Equal(t, first.RemoteID, made.RemoteID)
		require.Len(t, b.Charges(first.Reference), 2)
	}
}

func findsLost(t *testing.T, b Bench) {
	if b.Carrier.Capabilities().Lookup == nil {
		return // nothing can be found
	}
	p := b.prepared(t, b.purchase("1"))
	b.Fail(HangAfterCharge)
	require.Equal(t, carrier.Unknown, b.buyUntilItHangs(t, p).Outcome)

	found, err := b.Carrier.Find(t.Context(), b.query(p))
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, []Charge{{found[0].TrackingNo, found[0].Cost}}, b.Charges(p.Reference))
	require.Equal(t, p.Shipment.Service, found[0].Service)
	if found[0].WeightG != 0 {
		require.InDelta(t, p.Shipment.WeightG, found[0].WeightG, float64(found[0].WeightStepG))
	}
	require.False(t, carrier.OtherRecipient(found[0], p.Shipment))
}

func findsByKey(t *testing.T, b Bench) {
	if !b.byKey() {
		return
	}
	p := b.prepared(t, b.purchase("1"))
	r := b.buy(t.Context(), p)
	requireBought(t, r)

	found, err := b.Carrier.Find(t.Context(), b.query(p))
	require.NoError(t, err)
	require.Len(t, found, 1)
	requireSameLabel(t, *r.Label, found[0])

	p.CarrierKey += "other"
	found, err = b.Carrier.Find(t.Context(), b.query(p))
	require.NoError(t, err)
	require.Empty(t, found)

	_, err = b.Carrier.Find(t.Context(), carrier.Query{Reference: p.Reference})
	require.Error(t, err, "a reference alone proves nothing")
}

// requireSameLabel compares what a look-up and a purchase both tell.
func requireSameLabel(t *testing.T, bought, found carrier.Label) {
	t.Helper()
	require.Equal(t, bought.ID, found.ID)
	require.Equal(t, bought.TrackingNo, found.TrackingNo)
	require.Equal(t, bought.Reference, found.Reference)
	require.Equal(t, bought.Cost, found.Cost)
	require.False(t, found.Voided)
}

func endedLookup(t *testing.T, b Bench) {
	if b.Carrier.Capabilities().Lookup == nil {
		return
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := b.Carrier.Find(ctx, b.query(b.purchase("1")))
	require.ErrorIs(t, err, context.Canceled)
	_, err = b.Unreachable.Find(t.Context(), b.query(b.purchase("1")))
	require.Error(t, err)
}

func voids(t *testing.T, b Bench) {
	r := b.buy(t.Context(), b.purchase("1"))
	requireBought(t, r)
	if !b.Carrier.Capabilities().Void {
		require.Equal(t, carrier.VoidRefused, b.Carrier.Void(t.Context(), voidOf(r)).State)
		return
	}
	for range 2 {
		v := b.Carrier.Void(t.Context(), voidOf(r))
		require.Equal(t, carrier.Voided, v.State, "%s: %s", v.Code, v.Message)
	}
	require.Equal(t, carrier.VoidUnknown, b.Unreachable.Void(t.Context(), voidOf(r)).State)
	if b.Carrier.Capabilities().Lookup == nil {
		return
	}
	found, err := b.Carrier.Find(t.Context(), b.query(b.purchase("1")))
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.True(t, found[0].Voided)
}

// voidOf asks for the void of what was bought.
func voidOf(r carrier.Result) carrier.VoidRequest {
	return carrier.VoidRequest{LabelID: r.Label.ID, CarrierKey: "carrier::void:fulfilment:" + r.Label.TrackingNo}
}

// voidKey: a header that the carrier does not know could be anything to it, and makes net/http repeat calls.
func voidKey(t *testing.T, b Bench) {
	r := b.buy(t.Context(), b.purchase("1"))
	requireBought(t, r)
	var mu sync.Mutex
	var keys []string
	b.Overhear(func(r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		keys = append(keys, r.Header.Values("Idempotency-Key")...)
		keys = append(keys, r.Header.Values("X-Idempotency-Key")...)
	})
	b.Carrier.Void(t.Context(), voidOf(r))
	mu.Lock()
	defer mu.Unlock()
	if b.AlwaysSendsKey || b.KeyedVoids && b.Carrier.Capabilities().Key != nil {
		require.Equal(t, []string{voidOf(r).CarrierKey}, keys)
		return
	}
	require.Empty(t, keys)
}

func voidsNothing(t *testing.T, b Bench) {
	for _, id := range []string{"nosuchlabel", "", "..", "a/b"} {
		require.Equal(t, carrier.VoidRefused, b.Carrier.Void(t.Context(), carrier.VoidRequest{LabelID: id, CarrierKey: "k"}).State, "id %q", id)
	}
}
