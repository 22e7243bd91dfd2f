//go:build drills

package drills

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
)

// drillChangeBucket points the installation at another store, and then empties the first.
func drillChangeBucket(t *testing.T, s *site) {
	first, second := s.prefix, s.prefix+"-new"
	erased := stack.SimKind.Order(1)
	s.buy(erased)
	s.buy(stack.SimKind.Order(2))
	s.buy(stack.SimKind.Order(3))
	s.awaitUploads()

	s.set("WAYBILL_DOCUMENT_STORE", s.store(second))
	s.Restart(stack.Current)
	s.buy(stack.SimKind.Order(4))
	s.awaitUploads()
	require.Len(t, s.objects(first), 3)
	require.Len(t, s.objects(second), 1)
	s.requireDocuments()

	s.operate(0, "api", "erase", "1")
	delete(s.sums, erased)
	s.Await("the erasure reaches the first store", func() bool { return len(s.objects(first)) == 2 })

	s.operate(1, "worker", "documents", "forget", s.store(first))
	s.Run(0, "worker", "documents", "move")
	s.operate(1, "worker", "documents", "forget", s.store(first))
	require.Len(t, s.objects(first), 2, "a backup from before the move needs them")
	s.Run(0, "worker", "documents", "move", "--keep-old=0")
	s.AwaitTrue(`NOT EXISTS (SELECT FROM document_deletions)`)
	s.operate(0, "worker", "documents", "forget", s.store(first))
	require.Empty(t, s.objects(first))
	require.Len(t, s.objects(second), 3)
	s.Restart(stack.Current)
	s.requireDocuments()
	s.requireOnce()
}

// drillRenameAccount renames a paused account that has a label, a lost response, a waiting order and a spend limit.
func drillRenameAccount(t *testing.T, s *site) {
	bought, lost, waiting, overLimit := stack.SimKind.Order(1), stack.SimKind.Order(2), stack.SimKind.Order(3), stack.SimKind.Order(4)
	label := s.buy(bought)
	price := s.Query(`SELECT cost_cents::text FROM labels`)[0]

	// The worker dies while the carrier sells the second label.
	require.NoError(t, s.a.SetFaults(simulator.Faults{LatencyMS: 2000}))
	s.Post(lost)
	s.Await("the carrier is called", func() bool {
		return len(s.Query(`SELECT '' FROM label_intents WHERE order_id = 2 AND calls > 0`)) == 1 && len(s.a.Entries()) == 2
	})
	s.Running[len(s.Running)-1].Kill()
	require.NoError(t, s.a.SetFaults(simulator.Faults{}))
	s.operate(0, "api", "accounts", "pause", "a")
	s.Post(waiting)

	limit := s.Query(`SELECT ($1::int * 3)::text`, price)[0]
	s.set("WAYBILL_CARRIERS", s.carriers("east", ", daily_spend_limit_cents: "+limit))
	s.Restart(stack.Current)
	s.AwaitWaiting(waiting, "paused")
	require.Contains(t, s.Run(0, "api", "accounts", "list"), "east")
	require.Len(t, s.ledger(), 2)

	s.operate(0, "api", "accounts", "resume", "east")
	s.buy(lost)
	s.buy(waiting)
	require.Equal(t, http.StatusAccepted, s.Post(overLimit).Status)
	s.AwaitWaiting(overLimit, "spend_limit")
	s.Void(label)
	require.True(t, slices.Contains(s.Query(`SELECT action FROM audit_log`), "account.rename"))
	s.requireDocuments()
	s.requireOnce()
	require.Len(t, s.ledger(), 4)
}
