package store

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/test/testdb"
)

// staging is a connection with an empty table of lines.
func staging(t *testing.T) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), testdb.URL(t))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close(t.Context())) })
	testdb.Exec(t, conn, `CREATE TEMPORARY TABLE invoice_lines (LIKE invoice_lines)`)
	return conn
}

// TestCopiedLinesAreWhatWasRead: whatever characters they hold, and over several batches.
func TestCopiedLinesAreWhatWasRead(t *testing.T) {
	t.Parallel()
	conn := staging(t)
	odd := []string{"", `\N`, `\.`, `a\tb`, "a\tb", "a\nb", "a\r\nb", `\`, "ä€😀", `"'`, "E'"}
	c := copierTo(conn)
	// More than two batches.
	const lines = 30_000
	for n := range lines {
		require.NoError(t, c.add(t.Context(), &reconcile.Copy{FileID: 2, ID: 7}, invoice.Line{
			Source: invoice.Source{Row: n}, CarrierLabelID: "A\\1", InvoiceNo: "0012", InvoiceDate: 20_000, LineNo: fmt.Sprint(n),
			Kind: invoice.Fuel, Correction: n%2 == 0, Informative: n%3 == 0, TrackingNo: "1Z", MasterTrackingNo: "M",
			OriginalTrackingNo: "O", Reference: "R", ShipDate: 19_999, Text: odd[n%len(odd)],
			Amount: carrier.Money{Cents: -int64(n), Currency: "USD"}, StatedCents: 1 << 60,
		}))
	}
	last, err := c.rest()
	require.NoError(t, err)
	require.NoError(t, last.copyTo(t.Context(), conn))
	rows, err := conn.Query(t.Context(), `
		SELECT
			row_no, charge_text, correction, informative, cents,
			(file_id, invoice_id, kind, tracking_no, master_no, original_no, reference,
				ship_date, carrier_label_id)::text
		FROM invoice_lines
		ORDER BY row_no`)
	require.NoError(t, err)
	var row, read int
	var text, rest string
	var correction, informative bool
	var cents int64
	_, err = pgx.ForEachRow(rows, []any{&row, &text, &correction, &informative, &cents, &rest}, func() error {
		require.Equal(t, read, row)
		require.Equal(t, odd[row%len(odd)], text)
		require.Equal(t, []bool{row%2 == 0, row%3 == 0}, []bool{correction, informative})
		require.Equal(t, -int64(row), cents)
		require.Equal(t, `(2,7,fuel,1Z,M,O,R,2024-10-03,"A\\1")`, rest)
		read++
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, lines, read)
}

// TestCopyThatFailsSaysSo: an error of an earlier batch comes with a later line, or at the end.
func TestCopyThatFailsSaysSo(t *testing.T) {
	t.Parallel()
	conn := staging(t)
	testdb.Exec(t, conn, `ALTER TABLE invoice_lines ADD CHECK (cents < 5)`)
	c := copierTo(conn)
	fillsBatch := invoice.Line{Amount: carrier.Money{Cents: 5}, Text: strings.Repeat("x", batchBytes)}
	require.NoError(t, c.add(t.Context(), &reconcile.Copy{}, fillsBatch))
	require.ErrorContains(t, c.add(t.Context(), &reconcile.Copy{}, fillsBatch), "copying lines")
	require.NoError(t, c.add(t.Context(), &reconcile.Copy{}, fillsBatch))
	_, err := c.rest()
	require.ErrorContains(t, err, "copying lines")
}

func copierTo(conn *pgx.Conn) *copier {
	return &copier{save: func(ctx context.Context, b *batch) error { return b.copyTo(ctx, conn) }}
}
