package reconcile

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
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

func TestTheNightAfterAKilledOneCountsItsFilesAndCleansUp(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	config := b.nightlyConfig("- folder: " + b.in)
	// The killed night has imported the file, and begun its report.
	_, err := store.New(b.pool).Ingest(t.Context(), store.Ingestion{
		Name: "a.csv", Content: strings.NewReader(priced("8.40")), Received: 1, Source: b.in,
	})
	require.NoError(t, err)
	abandoned := filepath.Join(b.out, "2015-03-19", "sim", ".exceptions.csv.123456")
	require.NoError(t, os.MkdirAll(filepath.Dir(abandoned), 0o700))
	require.NoError(t, os.WriteFile(abandoned, nil, 0o600))

	newFiles := func(day int) []int {
		require.Equal(t, exitClean, b.nightly(config, day).status)
		sources := b.summary(day).Sources
		return []int{sources[0].NewFiles, sources[1].NewFiles}
	}
	require.Equal(t, []int{1, 0}, newFiles(20))
	require.NoFileExists(t, abandoned)
	require.Equal(t, []int{0, 0}, newFiles(21))
}
