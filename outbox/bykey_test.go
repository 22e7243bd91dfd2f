package outbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/test/testdb"
)

func lookupByKey() carrier.Capabilities {
	return carrier.Capabilities{Key: &carrier.Key{}, Lookup: &carrier.Lookup{Processing: time.Hour, ByKey: true}}
}

func TestLookupByKey(t *testing.T) {
	t.Parallel()
	t.Run("FindsTheLabelWithoutAResend", func(t *testing.T) {
		t.Parallel()
		b := setup(t, lookupByKey())
		b.carrier.will(soldButLost())
		_, id := b.accepted()
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.callCount())
	})
	t.Run("ResendsTheSameKeyAfterTheQuietPeriod", func(t *testing.T) {
		t.Parallel()
		b := setup(t, lookupByKey())
		b.carrier.will(neverSold())
		_, id := b.accepted()
		for range 5 {
			require.Error(t, b.work(id))
			require.Error(t, b.work(id))
			require.Equal(t, 1, b.carrier.callCount())
			b.age(id, 31*time.Minute)
		}
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Len(t, b.carrier.calls, 2)
		require.Equal(t, b.carrier.calls[0], b.carrier.calls[1])
	})
	t.Run("AnInconclusiveLookupNeedsReview", func(t *testing.T) {
		t.Parallel()
		b := setup(t, lookupByKey())
		b.carrier.will(soldButLost())
		b.carrier.findErr = fmt.Errorf("no reprints are left: %w", carrier.ErrInconclusive)
		_, id := b.accepted()
		b.workUntilSettled(id)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Equal(t, 1, b.carrier.finds)
	})
	t.Run("ACancelledLabelUsesUpTheKey", func(t *testing.T) {
		t.Parallel()
		b := setup(t, lookupByKey())
		b.carrier.will(neverSold())
		_, id := b.accepted()
		require.Error(t, b.work(id))
		reference := b.carrier.calls[0].Reference
		b.carrier.sold[reference] = []carrier.Label{{Reference: reference, Voided: true}}
		b.workUntilSettled(id)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		delete(b.carrier.sold, reference)
		b.again(id)
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.NotEqual(t, b.carrier.keys()[0], b.carrier.keys()[1], "the old key would return the cancelled label")
	})
	t.Run("ACallWithoutAKeyIsNotLookedUp", func(t *testing.T) {
		t.Parallel()
		db := testdb.New(t)
		b := setupOn(t, db, newFakeCarrier(t, lookupByKey()))
		_, id := b.accepted()
		_, err := b.box.claim(t.Context(), id, newFakeCarrier(t, carrier.Capabilities{}))
		require.NoError(t, err)
		b.expireLease(id)
		require.NoError(t, b.work(id))
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Zero(t, b.carrier.finds)
	})
}
