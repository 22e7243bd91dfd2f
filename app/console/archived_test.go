package console

import (
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/storage/archive/archivetest"
)

func TestArchivedOrder(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id, label := v.bought("A1", "TRACK4711")
	_, err := v.owner.Exec(t.Context(), archivetest.Backdate+`;
		INSERT INTO invoice_files (carrier, sha256, name, format, lines, rejected, first_as_of) VALUES ('sim', repeat('0', 64), 'old.csv', 'neutral', 1, 0, now());
		INSERT INTO invoices (carrier, account, invoice_no, currency, invoice_date, lines, cents, foots, digests, first_as_of, file_id)
		SELECT 'sim', 'SIM-1', 'INV-OLD', 'USD', current_date - 95, 1, 645, true, '{}', now(), file_id FROM invoice_files;
		INSERT INTO invoice_lines SELECT invoice_id, file_id, 1, '1', 'freight', false, 'TRACK4711', '', '', '', NULL, 'Old ground charge', 645 FROM invoices;
		INSERT INTO reconcile_checkpoints (carrier, settings, last_copy) SELECT 'sim', '{}', invoice_id FROM invoices`)
	require.NoError(t, err)
	v.index()
	decisions := v.sees("/audit").text()
	folder := t.TempDir()
	require.Equal(t, 2, archivetest.Run(t, archivetest.New(t, v.owner, folder)))

	require.NotContains(t, v.sees("/orders/"+id, "TRACK4711", "is archived", "Erased", "Old ground charge").text(), "Void label")
	for _, text := range []string{"A1", "track4711", id, label} {
		require.Equal(t, []string{id}, v.found(text), text)
	}
	require.Empty(t, v.listed("/orders"))
	require.Equal(t, "0", v.value(`SELECT count(*) FROM order_search`))
	require.Equal(t, decisions, v.sees("/audit").text())
	v.post("/labels/"+label+"/void", "seen", "1", "why", "Unused").requireStatus(t, http.StatusConflict)

	require.NoError(t, os.RemoveAll(folder))
	v.get("/orders/"+id).requireStatus(t, http.StatusServiceUnavailable)
}
