package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	waybill "waybill/client"
	"waybill/simulator"
)

// buyThree starts the programs and buys three labels from the default account.
func buyThree(s *stack, service, shipDate string) (*waybill.Client, []waybill.BoughtLabel) {
	s.t.Helper()
	api := s.startAPI()
	s.startWorker()
	client, err := waybill.New(waybill.Config{URL: api.URL, APIKey: s.key, Transport: s.client.Transport})
	require.NoError(s.t, err)
	labels := make([]waybill.BoughtLabel, 3)
	for i := range labels {
		r := parcelOf(int64(i + 1))
		r.Service, r.DimensionsMM = service, waybill.Dimensions{Length: 300, Width: 200, Height: 100}
		r.ShipDate = shipDate
		labels[i], err = client.Buy(s.t.Context(), r)
		require.NoError(s.t, err)
	}
	return client, labels
}

// losingFirstManifest makes the carrier create the first manifest and then reset the connection.
func losingFirstManifest() simulator.Faults {
	return simulator.Faults{ManifestRules: []simulator.Rule{{Fault: simulator.ResetAfterCharge, Count: 1}}}
}

func TestManifestAfterALostResponse(t *testing.T) {
	t.Parallel()
	c := startCarrier(t, losingFirstManifest(), hooks{})
	client, labels := buyThree(newStack(t, c, settings{}), "ground", "")
	ctx := t.Context()
	_, err := client.Hold(ctx, labels[2].LabelID)
	require.NoError(t, err)
	ready, err := client.ManifestGroups(ctx, waybill.ManifestFilter{})
	require.NoError(t, err)
	request := waybill.ManifestRequest{ShipDate: ready.Groups[0].ShipDate}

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
	c := startCarrier(t, simulator.Faults{}, hooks{})
	s := newStack(t, c, settings{carriers: writeEntries(t, "sim", fmt.Sprintf(
		"{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed, tracking: {daily_requests: 1000, first_check_after: 1s}}", c.url))})
	client, labels := buyThree(s, "ground", "")
	ctx := t.Context()
	require.NoError(t, c.sim.Scan(labels[0].TrackingNo))
	s.awaitCount(3, `SELECT count(*) FROM label_tracking`)
	s.exec(`UPDATE label_tracking SET ships_at = now() - interval '4 days'`)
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

// TestManifestsAtRealCarriers takes each adapter through a close with a void just before it and a lost response.
func TestManifestsAtRealCarriers(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"usps", "easypost", "shipengine", "fedex"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			account, ctx := realCarriers[name], t.Context()
			faults := losingFirstManifest()
			faults.Mode = account.mode
			c := startCarrier(t, faults, hooks{})
			s := newStack(t, c, settings{
				carriers: writeEntries(t, name, account.yaml(name, c.url, time.Second)), env: []string{"CARRIER_SECRET=secret"},
			})
			// This ship date keeps the carrier's deadline ahead at any time of day.
			client, labels := buyThree(s, account.service, time.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly))
			_, err := client.Void(ctx, labels[0].LabelID)
			require.NoError(t, err)
			ready, err := client.ManifestGroups(ctx, waybill.ManifestFilter{})
			require.NoError(t, err)
			require.Equal(t, name != "fedex", ready.Groups[0].Deadline.After(time.Now()))

			m, err := client.CreateManifest(ctx, "close", waybill.ManifestRequest{ShipDate: ready.Groups[0].ShipDate})
			require.NoError(t, err)
			require.Equal(t, []any{waybill.ManifestCreated, 2, 1}, []any{m.State, m.LabelCount, m.LeftOffCount}, "%+v", m)
			s.awaitCount(1, `SELECT count(*) FROM manifest_forms WHERE document_state = 'stored'`)
			made := c.sim.Manifests()
			require.Len(t, made, 1)
			require.ElementsMatch(t, []string{labels[1].TrackingNo, labels[2].TrackingNo}, made[0].TrackingNos)
		})
	}
}
