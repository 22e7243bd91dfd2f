package reconcile

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/evaluate"
)

// deliver runs one night on one file, which is removed afterwards.
func (b *bundle) deliver(content string) int {
	b.t.Helper()
	path := b.file("night.csv", content)
	got := b.run("--allow-empty")
	require.NoError(b.t, os.Remove(path))
	require.Empty(b.t, got.stderr)
	return got.status
}

func priced(amount string) string {
	return printInvoiceFile("INV-1", "2015-03-15", amount, row{tracking: tracking(1), amount: amount})
}

func TestChoosingAVersionNeedsNoFile(t *testing.T) {
	t.Parallel()
	for _, order := range [][2]string{{"8.40", "9.40"}, {"9.40", "8.40"}} {
		b := setup(t).strict()
		b.buy(label{n: 1})
		b.deliver(priced(order[0]))
		require.Equal(t, exitInput, b.deliver(priced(order[1])))
		changed := b.finding("invoice_changed")
		require.Equal(t, []string{"9.40", "8.40"}, []string{changed["billed"], changed["expected"]})
		const conflict, accepted = "1 lines matched 8.40 hold 8.40; invoice_changed", "1 lines amount_differs 9.40 hold 1.00; over_billed 1.00"
		for _, step := range []struct {
			action, want string
			status       int
		}{
			{"note", conflict, exitInput},
			{"ack", "1 lines matched 8.40; invoice_changed", exitClean},
			{"accept", accepted, exitFindings},
			{"accept", accepted, exitFindings},
			{"reopen", conflict, exitInput},
			{"accept", accepted, exitFindings},
		} {
			b.decide(step.action, changed["finding_id"])
			require.Equal(t, step.status, b.run("--allow-empty").status, step.action)
			require.Equal(t, step.want, b.outcome(), step.action)
		}
		require.Equal(t, 5, b.count("finding_changes WHERE actor <> 'reconcile'"), "the repeat is not recorded")

		require.Equal(t, exitInput, b.deliver(priced("7.00")), "a third version is a new conflict")
		require.Equal(t, "1.00", b.finding("over_billed")["difference"])
		b.decide("accept", b.finding("invoice_changed")["finding_id"])
		require.NoError(t, evaluate.Service{Config: b.pool.Config().ConnConfig}.Refresh(t.Context(), "sim"))
		require.Regexp(t, `^F-.*under_billed.*-1.40 USD\n$`, b.command("findings", "list").stdout)
	}
}

func TestInputFindingsOutliveTheirFile(t *testing.T) {
	t.Parallel()
	fee := row{kind: "invoice_level", amount: "1.00"}
	for name, tt := range map[string]struct{ kind, content string }{
		"Unreadable": {"file_unreadable", "no invoice"},
		"Empty":      {"file_unreadable", ""},
		"Column":     {"column_missing", "invoice_no,line_no,invoice_total\n"},
		"OneRow":     {"row_rejected", printInvoiceFile("INV-1", "2015-03-15", "1.00", fee, row{amount: "x"})},
		"AllRows":    {"row_rejected", printInvoiceFile("INV-1", "2015-03-15", "1.00", row{amount: "x"}, row{amount: "y"})},
		"NotFooting": {"invoice_not_footing", printInvoiceFile("INV-1", "2015-03-15", "2.00", fee)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			require.Equal(t, exitInput, b.deliver(tt.content))
			id := b.finding(tt.kind)["finding_id"]
			require.Equal(t, exitInput, b.deliver(printInvoiceFile("INV-2", "2015-03-15", "1.00", fee)), "a file of the same name fixes nothing")
			require.Regexp(t, `source +night.csv`, b.command("findings", "show", id).stdout)
			b.decide("ack", id)
			require.Equal(t, exitClean, b.run("--allow-empty").status)
			require.Equal(t, name == "Empty", b.deliver(tt.content) == exitInput, "only an empty file may stand for another invoice")
			b.decide("reopen", id)
			require.Equal(t, exitInput, b.run("--allow-empty").status)
		})
	}
}
