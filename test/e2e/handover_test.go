package e2e

import (
	"encoding/json/v2"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
	waybill "waybill/client"
)

// newHandoverStack starts a service whose account has the given tracking section, and buys three labels.
func newHandoverStack(t *testing.T, c *carrierBox, tracking string) (*stack, *waybill.Client, []waybill.BoughtLabel) {
	t.Helper()
	s := newStack(t, c, settings{carriers: writeEntries(t, "sim", fmt.Sprintf(
		"{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed, tracking: %s}", c.url, tracking))})
	api := s.startAPI()
	s.startPatientWorker()
	client, err := waybill.New(waybill.Config{URL: api.url, APIKey: s.key, Transport: s.client.Transport})
	require.NoError(t, err)
	labels := make([]waybill.BoughtLabel, 3)
	for i := range labels {
		labels[i], err = client.Buy(t.Context(), parcelOf(int64(i+1)))
		require.NoError(t, err)
	}
	return s, client, labels
}

func TestManifestAfterALostResponse(t *testing.T) {
	t.Parallel()
	var faults simserver.Faults
	require.NoError(t, json.Unmarshal([]byte(`{"manifest_rules": [{"fault": "reset_after_charge", "probability": 1}]}`), &faults, json.RejectUnknownMembers(true)))
	c := startCarrier(t, faults, hooks{})
	_, client, labels := newHandoverStack(t, c, "null")
	ctx := t.Context()
	_, err := client.Hold(ctx, labels[2].LabelID)
	require.NoError(t, err)
	groups, err := client.ManifestGroups(ctx, waybill.ManifestFilter{})
	require.NoError(t, err)
	request := waybill.ManifestRequest{ShipDate: groups[0].ShipDate}

	m, err := client.CreateManifest(ctx, "close", request)
	require.NoError(t, err)
	require.Equal(t, waybill.ManifestCreated, m.State)
	require.Equal(t, []waybill.LeftOffLabel{{LabelID: labels[2].LabelID, Reason: "held"}}, m.LeftOff)
	made := c.sim.Manifests()
	require.Len(t, made, 1)
	require.Equal(t, []string{labels[0].TrackingNo, labels[1].TrackingNo}, made[0].TrackingNos)
	form, err := client.ManifestDocument(ctx, m.ManifestID, 1)
	require.NoError(t, err)
	require.Equal(t, "application/pdf", form.ContentType)

	again, err := client.CreateManifest(ctx, "close", request)
	require.NoError(t, err)
	require.Equal(t, m, again)
	again, err = client.CancelManifest(ctx, m.ManifestID)
	require.NoError(t, err)
	require.Equal(t, m, again)
	var listed []string
	for m, err := range client.Manifests(ctx, waybill.ManifestFilter{Carrier: "sim", ShipDate: request.ShipDate}) {
		require.NoError(t, err)
		listed = append(listed, m.ManifestID)
	}
	require.Equal(t, []string{m.ManifestID}, listed)
	_, err = client.CreateManifest(ctx, "close", waybill.ManifestRequest{LabelIDs: []string{labels[2].LabelID}})
	require.ErrorIs(t, err, waybill.IdempotencyKeyReused)
}

func TestUnusedLabelsAreFoundAndVoided(t *testing.T) {
	t.Parallel()
	c := startCarrier(t, simserver.Faults{}, hooks{})
	s, client, labels := newHandoverStack(t, c, "{daily_requests: 1000, first_check_after: 1s}")
	ctx := t.Context()
	require.NoError(t, c.sim.Scan(labels[0].TrackingNo))
	s.awaitCount(3, `SELECT count(*) FROM label_tracking`)
	_, err := s.db.Exec(ctx, `UPDATE label_tracking SET ships_at = now() - interval '4 days'`)
	require.NoError(t, err)
	s.awaitCount(3, `SELECT count(*) FROM label_tracking WHERE unused OR state = 'scanned'`)

	scanned, err := client.Label(ctx, labels[0].LabelID)
	require.NoError(t, err)
	require.Equal(t, "scanned", scanned.Scan.State)
	ids := []string{scanned.LabelID}
	for u, err := range client.UnusedLabels(ctx, waybill.UnusedFilter{Carrier: "sim", IncludeExpired: true}) {
		require.NoError(t, err)
		require.NotZero(t, u.Label.OrderID)
		ids = append(ids, u.Label.LabelID)
	}
	totals, err := client.UnusedTotals(ctx, waybill.UnusedFilter{})
	require.NoError(t, err)
	require.Equal(t, []waybill.UnusedTotal{{Currency: "USD", Labels: 2, CostCents: 2 * scanned.CostCents}}, totals)
	file, err := client.UnusedLabelsCSV(ctx, waybill.UnusedFilter{})
	require.NoError(t, err)
	require.Equal(t, 3, strings.Count(string(file), "\n"))

	results, err := client.VoidLabels(ctx, ids)
	require.NoError(t, err)
	require.Equal(t, []string{"scanned", "requested", "requested"}, []string{results[0].Result, results[1].Result, results[2].Result})
	s.awaitCount(2, `SELECT count(voided_at) FROM labels`)
	require.Len(t, c.voids(), 2)
}
