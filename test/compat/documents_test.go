//go:build compat

package compat

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/seaweed"
)

const documentLocations = `
	SELECT CASE WHEN content IS NULL THEN 's3' ELSE 'postgres' END
	FROM (SELECT content FROM label_documents UNION ALL SELECT content FROM label_forms) AS files`

func testCustomsForms(t *testing.T, released string) { upgradeWithDocuments(t, released, "postgres") }

func testDocumentsInS3(t *testing.T, released string) {
	upgradeWithDocuments(t, released, "s3",
		"WAYBILL_DOCUMENT_STORE="+seaweed.Start(t).URL+"/"+seaweed.Bucket+"/labels?region="+seaweed.Region,
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
}

// upgradeWithDocuments upgrades with one international order bought and one in flight, and rolls back if
// the release is the previous one. Each build must serve the label and the customs form that the other stored.
func upgradeWithDocuments(t *testing.T, released, location string, env ...string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile, env...)
	s.shortenLease()
	buy := func(o order) {
		h.replays[o] = s.finish(o, http.StatusCreated)
		label := h.replays[o].location
		h.read(s, label+"/document", label+"/forms/1", label+"/forms")
		require.Regexp(t, "^%PDF", h.reads[label+"/forms/1"].body)
		s.await("all files are in "+location, func() bool {
			return slices.Equal(s.query(documentLocations), slices.Repeat([]string{location}, 2*len(h.replays)))
		})
	}
	s.start("api", "serve")
	worker := s.start("worker")
	buy(exportOrder(1))
	sent := openCall(s, sim, exportOrder(2), simulator.HangAfterCharge)
	worker.Kill()
	require.Contains(t, sent.body, "Cotton jumper")

	s.upgrade()
	h.requireUnchanged(s)
	buy(exportOrder(2))
	require.Contains(t, sim.takeCalls(), sent, "the same path, key and bytes")
	require.Len(t, sim.charged(), 2)

	if isPrevious(t, released) {
		s.restart(released)
		h.requireUnchanged(s)
	}
}

const customs = `{"contents": "merchandise", "currency": "USD", "export_filing": {"exemption": "30.37(a)"}, "items": [
	{"description": "Cotton jumper", "quantity": 2, "unit_value_cents": 4000, "net_weight_g": 400, "hs_code": "6110.20", "origin": "PT"}]}`

func exportOrder(id int) order {
	return simKind.order(id).with("customs", customs).
		with("ship_to.country", `"CA"`).with("ship_to.state", `"ON"`).with("ship_to.postal_code", `"K1A 0B1"`)
}
