//go:build compat

package compat

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/seaweed"
	"waybill/test/stack"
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

// upgradeWithDocuments upgrades with one international order bought and one in flight. This build must serve the label
// and the customs form that the release stored, and the previous release's API must serve those of this build.
func upgradeWithDocuments(t *testing.T, released, location string, env ...string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile, env...)
	s.ShortenLease()
	buy := func(o stack.Order) {
		h.replays[o] = s.Finish(o, http.StatusCreated)
		label := h.replays[o].Location
		h.read(s, label+"/document", label+"/forms/1", label+"/forms")
		require.Regexp(t, "^%PDF", h.reads[label+"/forms/1"].Body)
		s.Await("all files are in "+location, func() bool {
			return slices.Equal(s.Query(documentLocations), slices.Repeat([]string{location}, 2*len(h.replays)))
		})
	}
	s.Start("api", "serve")
	worker := s.Start("worker")
	buy(stack.ExportOrder(1))
	sent := s.OpenCall(sim, stack.ExportOrder(2), simulator.HangAfterCharge)
	worker.Kill()
	require.Contains(t, sent.Body, "Cotton jumper")

	s.upgrade()
	h.requireUnchanged(s)
	buy(stack.ExportOrder(2))
	require.Contains(t, sim.TakeCalls(), sent, "the same path, key and bytes")
	require.Len(t, sim.Charged(), 2)

	if isPrevious(t, released) {
		s.Restart(released)
		h.requireUnchanged(s)
	}
}
