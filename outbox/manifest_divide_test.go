package outbox

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/manifest"
	"waybill/outbox/revise"
)

func labelsByBatch(m manifest.Manifest) (ids [][]uuid.UUID) {
	for _, b := range m.Batches {
		ids = append(ids, b.LabelIDs)
	}
	return ids
}

func TestManifestBatchesAreDivided(t *testing.T) {
	t.Parallel()

	t.Run("AsTheCarrierGroupsThem", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		first, pieces, third := m.buy(), m.buy(inThreePieces), m.buy()
		m.account.script = append(m.account.script, responds(carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: "sf_1"}))
		m.account.findResult = carrier.ManifestResult{
			Outcome: carrier.ManifestRejected, Code: "mixed", Groups: [][]string{{first.TrackingNo, third.TrackingNo}, pieces.Pieces.Numbers()},
		}
		done := m.finish(m.create())
		require.Equal(t, []any{"created", 0, 2, ""}, []any{done.State, done.LeftOffCount, len(done.Forms), done.Batches[0].CarrierCode})
		require.Equal(t, [][]uuid.UUID{idsOfLabels(first, third), idsOfLabels(pieces)}, labelsByBatch(done))
		require.Len(t, m.account.sent, 3)
		require.Empty(t, m.account.sent[1].RemoteID)
		require.Equal(t, 2, m.count(`SELECT count(*) FROM river_job JOIN manifest_batches ON args ->> 'batch_id' = batch_id::text`))
	})

	t.Run("BeforeACallIfTheLimitHasFallen", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		first, held, second, third := m.buy(), m.buy(), m.buy(), m.buy()
		made := m.create()
		m.change(held, revise.Change{Held: new(true)})
		m.account.rules.MaxParcels = 1
		done := m.finish(made)
		require.Equal(t, [][]uuid.UUID{{first.ID}, {second.ID}, {third.ID}}, labelsByBatch(done))
		require.Equal(t, map[uuid.UUID]string{held.ID: "held"}, leftOff(done))
		require.Equal(t, []any{"created", 3}, []any{done.State, len(m.account.sent)})
	})

	t.Run("NotWhileACallIsOpen", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		labels := idsOfLabels(m.buy(), m.buy())
		m.account.script = append(m.account.script, madeBut(loseResponse))
		made := m.create()
		m.step()
		m.account.rules.MaxParcels = 1
		done := m.finish(made)
		require.Equal(t, [][]uuid.UUID{labels}, labelsByBatch(done))
		require.Equal(t, []any{"created", 1}, []any{done.State, len(m.account.sent)})
	})
}
