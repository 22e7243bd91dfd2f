package conformance

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/printing/printingtest"
	documents "waybill/storage/document"
	"waybill/test/accounts"
	"waybill/test/testdb"
)

// Every carrier contributes a PDF label, a PNG label, and a label of three pieces.
func TestPrintedWaveScansInOrder(t *testing.T) {
	t.Parallel()
	if os.Getenv("SCAN_BARCODES") == "" {
		t.Skip("run make conformance, which installs zbarimg and pdftoppm")
	}
	db, set := testdb.New(t), accounts.Start(t)
	var ids []uuid.UUID
	var want []string
	for _, kind := range accounts.Kinds {
		for _, formats := range [][]carrier.Format{{carrier.PDF}, {carrier.PNG}, {carrier.PDF, carrier.PDF, carrier.PDF}} {
			var pieces []carrier.Document
			var barcodes []string
			for _, format := range formats {
				label := bought(t, set.Buy(t.Context(), kind, accepted(t, set, kind, format)))
				pieces = append(pieces, carrier.Document{Format: format, Content: document(t, set.Adapter(kind), label, format)})
				barcodes = append(barcodes, "CODE-128:"+label.TrackingNo)
			}
			// The request lists the labels in the reverse order of their purchase.
			ids, want = slices.Insert(ids, 0, printingtest.Label(t, db, pieces)), slices.Insert(want, 0, barcodes...)
		}
	}
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(want))), len(want), "the barcodes must differ")

	dir := t.TempDir()
	request := printing.Request{CallerID: printingtest.Caller, IDs: ids, Format: carrier.PDF}
	require.NoError(t, printing.New(db, documents.NewStore(db, nil, time.Now)).Print(t.Context(), request, func(r printing.Result) error {
		require.Empty(t, r.Problems)
		info := pipe(t, r.Document.Content, exec.CommandContext(t.Context(), "pdfinfo", "-l", "999", "-"))
		require.Equal(t, len(want), strings.Count(string(info), "288 x 432 pts"))
		pipe(t, r.Document.Content, exec.CommandContext(t.Context(), "pdftoppm", "-r", "203", "-gray", "-", filepath.Join(dir, "page")))
		return nil
	}))
	for i, barcode := range want {
		page := filepath.Join(dir, fmt.Sprintf("page-%02d.pgm", i+1))
		require.Equal(t, barcode+"\n", string(pipe(t, nil, exec.CommandContext(t.Context(), "zbarimg", "--quiet", "--nodbus", page))), "page %d", i+1)
	}
}
