//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
)

// testManifests upgrades with one manifest finished, and another that the carrier has made but not yet confirmed.
func testManifests(t *testing.T, released string) {
	quick := simKind
	quick.entry += ", lookup_processing: 1s"
	sim, h := startSimulator(t, quick), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.shortenLease()
	s.start("api", "serve")
	worker := s.start("worker")
	request := func(key string, id int) order {
		return order{key, fmt.Sprintf(`{"label_ids": [%q]}`, s.finish(simKind.order(id), http.StatusCreated).field("label_id"))}
	}
	create := func(o order) response { return s.send(http.MethodPost, s.url+"/v1/manifests", o) }
	finish := func(o order) response {
		s.await("the manifest is finished", func() bool { return create(o).status == http.StatusCreated })
		return create(o)
	}
	finished, open := request("finished", 1), request("open", 2)
	manifest := finish(finished)
	require.Equal(t, "created", manifest.field("state"))
	h.read(s, gjson.Get(manifest.body, "forms.0.document").Str, s.post(simKind.order(1)).location)
	require.NoError(t, sim.SetFaults(simulator.Faults{ManifestRules: []simulator.Rule{{Fault: simulator.HangAfterCharge, Count: 1}}}))
	require.Equal(t, http.StatusAccepted, create(open).status)
	s.await("the carrier has made the form", func() bool { return len(sim.Manifests()) == 2 })
	worker.Kill()

	s.upgrade()
	require.Equal(t, manifest, create(finished))
	h.requireUnchanged(s)
	require.Equal(t, "created", finish(open).field("state"))
	require.Equal(t, "already_manifested", gjson.Get(finish(request("again", 1)).body, "left_off.0.reason").Str)
	require.Len(t, sim.Manifests(), 2)
}

// testTracking upgrades with one label scanned and two checked without a scan. This build must keep the scan, and go
// on checking the others.
func testTracking(t *testing.T, released string) {
	tracked := simKind
	tracked.entry += ", tracking: {daily_requests: 1000, first_check_after: 1s}"
	sim, h := startSimulator(t, tracked), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.restart(released)
	scanned := s.finish(simKind.order(1), http.StatusCreated)
	require.NoError(t, sim.Scan(scanned.field("tracking_no")))
	late, unused := s.finish(simKind.order(2), http.StatusCreated), s.finish(simKind.order(3), http.StatusCreated)
	awaitScan := func(label response, state string) {
		s.await("the label is "+state, func() bool { return gjson.Get(s.get(s.url+label.location).body, "scan.state").Str == state })
	}
	awaitScan(scanned, "scanned")
	awaitScan(late, "not_scanned")
	awaitScan(unused, "not_scanned")
	h.read(s, scanned.location)
	s.stop()

	require.NoError(t, sim.Scan(late.field("tracking_no")))
	s.query(`UPDATE label_tracking SET ships_at = now() - interval '4 days' WHERE state = 'not_scanned' RETURNING ''`)
	s.upgrade()
	awaitScan(late, "scanned")
	s.awaitTrue(`EXISTS (SELECT FROM label_tracking WHERE unused)`)
	require.JSONEq(t, fmt.Sprintf("[%q]", unused.field("label_id")), gjson.Get(s.get(s.url+"/v1/unused-labels").body, "unused_labels.#.label.label_id").Raw)
	h.requireUnchanged(s)
}

// testTrackingHistories upgrades with one parcel delivered and one in transit. This build must return the same events,
// and follow the second parcel to its delivery.
func testTrackingHistories(t *testing.T, released string) {
	tracked := simKind
	tracked.entry += ", tracking: {daily_requests: 1000, first_check_after: 1s, delivery: true}"
	sim, h := startSimulator(t, tracked), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.start("api", "serve")
	worker := s.start("worker")
	delivered, moving := s.finish(simKind.order(1), http.StatusCreated), s.finish(simKind.order(2), http.StatusCreated)
	// track adds events at the carrier, waits until the last one is the label's status, and returns all stored events.
	track := func(label response, kinds ...string) any {
		for _, kind := range kinds {
			require.NoError(t, sim.Track(label.field("tracking_no"), kind))
		}
		var got response
		s.await("the events are stored", func() bool {
			s.query(`UPDATE label_tracking SET next_at = now() WHERE label_id::text = $1 AND next_at > now() RETURNING ''`, label.field("label_id"))
			got = s.get(s.url + label.location + "/tracking")
			return got.field("status") == kinds[len(kinds)-1]
		})
		return gjson.Get(got.body, "pieces.0.events").Value()
	}
	track(delivered, "in_transit", "out_for_delivery", "delivered")
	events := track(moving, "in_transit")
	require.NotEmpty(t, events)
	worker.Kill()
	h.read(s, delivered.location, delivered.location+"/tracking", moving.location, moving.location+"/tracking")

	s.stop()
	s.switchTo(current)
	s.start("api", "serve")
	h.requireUnchanged(s)
	s.start("worker")
	require.Subset(t, track(moving, "delivered"), events)
}
