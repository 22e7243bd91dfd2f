//go:build compat

package compat

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// testWithdrawnClaims upgrades with a write-off and two claims to withdraw, whose labels were recorded after the dispute. One of
// those labels is overcharged, so a new finding keeps a part of its claim. This build must list the same amounts, and update them.
func testWithdrawnClaims(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "298.00", append(freightLines(19), "freight,T20,28.00", "freight,T21,12.00", "freight,T22,30.00")...)
	b.night(1)
	finding := func(kind, parcel string) string {
		ids := b.Query(`SELECT finding_id FROM findings WHERE kind = $1 AND tracking_no = $2`, kind, parcel)
		require.Len(t, ids, 1, b.finance("findings list"))
		return ids[0]
	}
	const signed = " --actor=ann --why=checked "
	writtenOff, whole, partial := finding("over_billed", "T20"), finding("billed_no_label", "T21"), finding("billed_no_label", "T22")
	b.finance("findings dispute"+signed+strings.Join([]string{writtenOff, whole, partial}, " "), "findings write-off"+signed+writtenOff)
	_, insert, _ := strings.Cut(sharedAccountLabels, "), intents AS")
	b.Query(`WITH purchases (n, entry, account, tracking, cost) AS (SELECT n, 'usps', '1', 'T' || n, 1200 FROM generate_series(21, 22) AS n), intents AS` + insert)
	require.Contains(t, b.Run(1, "reconcile", "nightly", "--config", b.config, "--as-of=2015-03-16", "--full"), "no longer makes 2 claims")
	b.nightOf("2015-03-17", 1) // A new finding becomes open on the next night.
	successor := finding("over_billed", "T22")
	claims := b.finance("disputes to-withdraw")
	require.Regexp(t, whole+`.*\t12.00 USD\ttrue\t12.00 USD`, claims)
	require.Regexp(t, partial+`.*\t30.00 USD\ttrue\t12.00 USD\t`+successor, claims)
	require.Contains(t, b.finance("findings show "+writtenOff), "written off: checked")
	books := func() string {
		return b.finance("disputes to-withdraw", "findings list --state=all", "invoices", "disputes")
	}
	before := books()

	b.migrate()
	require.Equal(t, before, books())
	require.NotContains(t, b.nightOf("2015-03-18", 1), "no longer makes", "the release has reported these claims")
	require.Equal(t, before, books(), "after a run from the release's checkpoint")
	b.Run(1, "reconcile", "nightly", "--config", b.config, "--as-of=2015-03-18", "--full")
	require.Equal(t, before, books(), "after a full evaluation")
	require.Contains(t, b.finance("findings show "+writtenOff), "written off: checked")

	b.finance("findings ack" + signed + successor)
	require.Regexp(t, partial+`.*\t30.00 USD\ttrue\t30.00 USD`, b.finance("disputes to-withdraw"))
}

// testVoidsWithNothingToRefund upgrades with an archived and a stored label whose voids had nothing to refund, and one that was
// refunded. If all three are billed, this build must claim only the last by itself, because the others were probably shipped.
func testVoidsWithNothingToRefund(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile)
	s.Restart(released)
	require.NoError(t, sim.SetFaults(simulator.Faults{VoidRules: []simulator.Rule{{Fault: simulator.NothingToRefund, Count: 2}}}))
	buyAndVoid := func(id int) stack.Response {
		label := s.Finish(stack.SimKind.Order(id), http.StatusCreated)
		s.Void(label.Location)
		return label
	}
	archived := buyAndVoid(1)
	require.Equal(t, "Archived 1 order and 0 invoice lines.\n", s.Archive(released, t.TempDir()))
	stored, refunded := buyAndVoid(2), buyAndVoid(3)
	h.read(s, archived.Location, stored.Location, refunded.Location)

	s.upgrade()
	h.requireUnchanged(s)
	today := time.Now().UTC().Format(time.DateOnly)
	args := []string{"run", "--carrier=sim", "--as-of", today, "--out", t.TempDir()}
	for _, label := range []stack.Response{archived, stored, refunded} {
		number := "I" + label.Field("order_id")
		invoice := strings.Replace(testfile.Read(t, stack.InvoiceFor(t, today, label)), "\nI1,", "\n"+number+",", 1)
		args = append(args, testfile.Temp(t, number+".csv", invoice))
	}
	s.Run(1, "reconcile", args...)
	require.Equal(t, []string{"I1 voided_label_scanned", "I2 voided_label_scanned", "I3 billed_voided"},
		s.Query(`SELECT concat_ws(' ', invoice_no, kind) FROM findings WHERE hold_cents > 0 ORDER BY 1`))
}
