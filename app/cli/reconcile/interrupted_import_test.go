package reconcile

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/store"
)

func TestANightIgnoresAndRemovesAnInterruptedImport(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.invoiceFile("a.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	want := b.run()

	// This version of the invoice would repeat the charge many times.
	var content strings.Builder
	content.WriteString("invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,description,amount,invoice_total\n")
	const lines = 8000
	for n := range lines {
		fmt.Fprintf(&content, "INV-1,SIM-1,sim,2015-03-09,USD,%d,freight,%s,%s,8.40,67200.00\n", n, tracking(1), strings.Repeat("x", 120))
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var read int
	_, err := store.New(b.pool).Ingest(ctx, store.Ingestion{Name: "b.csv", Content: strings.NewReader(content.String()), Received: 1, OnLine: func() {
		if read++; read == lines {
			cancel()
		}
	}})
	require.ErrorIs(t, err, context.Canceled)
	require.Greater(t, b.count("invoice_lines"), 1)
	require.Equal(t, want, b.run())

	// If the cancellation closed the connection, the server may not have noticed yet.
	b.exec(`SELECT pg_terminate_backend(pid, 60000) FROM pg_locks JOIN pg_database d ON d.oid = database
		WHERE locktype = 'advisory' AND datname = current_database()`)
	require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 31).status)
	require.Zero(t, b.count("invoice_files WHERE name = 'b.csv'")+b.count("invoice_lines WHERE charge_text LIKE 'xxx%'"))
}
