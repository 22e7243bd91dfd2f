package outbox

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
)

// cachingCarrier returns the same slice from every lookup.
type cachingCarrier struct {
	*fakeCarrier
	cached []carrier.Label
}

func (c cachingCarrier) Find(context.Context, carrier.Query) ([]carrier.Label, error) {
	return c.cached, nil
}

func TestAdapterResultsAreNotModified(t *testing.T) {
	t.Parallel()

	t.Run("Purchase", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		label := dearLabel()
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: label}})
		_, stored := b.bought()
		require.Equal(t, "pdf", stored.Format, "the order supplies the format")
		require.Equal(t, dearLabel(), label)
	})

	t.Run("Lookup", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		b.carrier.will(reply{answer: tooDear()}, reply{answer: unknown})
		s, id := b.accepted()
		b.workUntilSettled(id)
		b.again(id) // Dismisses the first label.

		second := *dearLabel()
		second.ID, second.TrackingNo, second.Reference = "L1", "T1", referenceOf(s)
		want := []carrier.Label{*dearLabel(), second}
		c := cachingCarrier{b.carrier, slices.Clone(want)}
		b.buyer.Accounts["sim"] = purchase.Account{Carrier: c, Timeout: 20 * time.Second}
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, want, c.cached)
	})
}
