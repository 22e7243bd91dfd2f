package reconcile

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// paymentLog debits 6.45 for each of three parcels.
func paymentLog() string {
	text := "created_at,id,status,source_type,target_type,charge_type,amount,tracking_code\n"
	for n := 1; n <= 3; n++ {
		text += fmt.Sprintf("2015-03-02T12:00:00Z,pl%d,complete,user,easypost,service_fee,6.45,%s\n", n, parcel(n))
	}
	return text
}

func TestACompletedFileReplacesTheOneThatWasArriving(t *testing.T) {
	t.Parallel()
	log := paymentLog()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	fmt.Fprint(w, log)
	require.NoError(t, w.Close())
	for name, versions := range map[string][]string{
		"CutInANumber": {log[:len(log)-5], log},
		"CutInARow":    {log[:len(log)-30], log},
		"SentAgain":    {log, log[:len(log)-5], log},
		"Gzip":         {packed.String()[:packed.Len()-20], packed.String()},
		"Zip":          {zipOf(t, log)[:100], zipOf(t, log)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withParcels(t, "easypost", 3, 645, "USD")
			config := b.nightlyConfig("")
			var got result
			for i, content := range versions {
				b.file("log", content)
				got = b.nightly(config, 10+i)
			}
			require.Equal(t, exitClean, got.status, b.toReview())
			require.Equal(t, "freight 1935 USD", b.storedLines())
			require.Equal(t, 1, b.count("invoice_files WHERE NOT superseded"))
		})
	}
}

func zipOf(t *testing.T, content string) string {
	t.Helper()
	var packed strings.Builder
	w := zip.NewWriter(&packed)
	member, err := w.Create("log.csv")
	require.NoError(t, err)
	fmt.Fprint(member, content)
	require.NoError(t, w.Close())
	return packed.String()
}

func TestAnyOtherChangeOfAFileIsAConflict(t *testing.T) {
	t.Parallel()
	const header = "Invoice,Parcel,Net\n"
	row := func(n int, amount string) string { return "I1," + parcel(n) + "," + amount + "\n" }
	first := header + row(1, "6.45")
	for name, tt := range map[string]struct {
		file, content string
		replaces      bool
	}{
		"Completed":    {"a.csv", first + row(2, "6.45"), true},
		"OtherAmount":  {"a.csv", header + row(1, "6.46") + row(2, "6.45"), false},
		"RowsInserted": {"a.csv", header + row(2, "6.45") + row(1, "6.45"), false},
		"OtherName":    {"b.csv", first + row(2, "6.45"), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withParcels(t, "acme", 2, 645, "USD")
			config := b.nightlyConfig("  columns: " + testfile.Temp(t, "map.yaml", `
columns: {invoice_no: Invoice, tracking_no: Parcel, amount: Net}
constants: {carrier: acme, account: "620011223", currency: USD, kind: freight, invoice_date: "2015-03-09"}`))
			b.file("a.csv", first)
			b.nightly(config, 10)
			b.file(tt.file, tt.content)
			if got := b.nightly(config, 11); tt.replaces {
				require.Equal(t, exitClean, got.status, b.toReview())
				require.Equal(t, "12.90 0.00", b.payAndHold(11, "acme"))
			} else {
				require.Equal(t, []string{"invoice_changed"}, b.toReview())
			}
		})
	}
}

func TestAFileThatWasCutInItsHeaderStillNeedsReview(t *testing.T) {
	t.Parallel()
	b := withParcels(t, "easypost", 3, 645, "USD")
	config := b.nightlyConfig("")
	b.file("log.csv", paymentLog()[:70])
	b.nightly(config, 10)
	b.file("log.csv", paymentLog())
	require.Equal(t, exitInput, b.nightly(config, 11).status, "the later file may be another one")
}
