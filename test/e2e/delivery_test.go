package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	waybill "waybill/client"
	"waybill/simulator"
)

func TestParcelsAreFollowedToTheDoor(t *testing.T) {
	t.Parallel()
	c := startCarrier(t, simulator.Faults{}, hooks{})
	s := newStack(t, c, settings{carriers: writeEntries(t, "sim", fmt.Sprintf(
		"{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed, "+
			"tracking: {daily_requests: 100000, first_check_after: 1s, delivery: true, auto_void_after: 72h}}", c.url))})
	client, labels := buyThree(s, "ground", "")
	ctx := t.Context()
	delivered, onForm, unused := labels[0], labels[1], labels[2]
	require.NoError(t, c.sim.Track(delivered.TrackingNo, "in_transit"))
	require.NoError(t, c.sim.Track(delivered.TrackingNo, "delivered"))
	require.NoError(t, c.sim.Track(onForm.TrackingNo, "acceptance_pending"))
	s.awaitCount(3, `SELECT count(*) FROM label_tracking`)
	s.exec(`UPDATE label_tracking SET ships_at = now() - interval '4 days'`)
	s.awaitCount(3, `SELECT count(*) FROM label_tracking JOIN labels USING (label_id)
		WHERE status = 'delivered' OR voided_at IS NOT NULL OR unused AND histories::text LIKE '%acceptance_pending%'`)

	tracking, err := client.Tracking(ctx, delivered.LabelID)
	require.NoError(t, err)
	require.Equal(t, waybill.DeliveryDelivered, tracking.Status)
	require.Len(t, tracking.Pieces[0].Events, 3)
	var listed []string
	for l, err := range client.Labels(ctx, waybill.LabelFilter{DeliveryStatus: waybill.DeliveryDelivered}) {
		require.NoError(t, err)
		listed = append(listed, l.LabelID+" "+string(l.DeliveryStatus))
	}
	for u, err := range client.UnusedLabels(ctx, waybill.UnusedFilter{}) {
		require.NoError(t, err)
		listed = append(listed, u.Label.LabelID+" "+u.ReviewReason)
	}
	require.Equal(t, []string{delivered.LabelID + " delivered", onForm.LabelID + " acceptance_pending"}, listed)
	voided, err := client.Label(ctx, unused.LabelID)
	require.NoError(t, err)
	require.Equal(t, []any{"voided", 1}, []any{string(voided.VoidState), len(c.voids())})
}
