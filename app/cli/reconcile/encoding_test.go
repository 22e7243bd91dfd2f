package reconcile

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestATaxNameInAnotherEncodingIsNeverGuessed(t *testing.T) {
	t.Parallel()
	for name, tax := range map[string]string{"windows-1251": "ДДС", "windows-1253": "ΦΠΑ", "gbk": "增值税", "euc-kr": "부가세"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withParcels(t, "fedex", 1, 2000, "EUR")
			path := b.file("a.csv", encoded(t, name, fedexIntl("Invoice", "24.00", parcel(1)+",24.00,Freight Charges,20.00,"+tax+",4.00")))
			require.Equal(t, exitInput, b.nightly(b.nightlyConfig(""), 10).status)
			require.Contains(t, b.reported("2015-03-10/unassigned/exceptions.csv"), "is not UTF-8: convert the file to UTF-8, or name its encoding")
			require.Empty(t, b.storedLines())

			require.Equal(t, exitClean, b.nightly(b.nightlyConfig("  encoding: "+name), 11).status, b.toReview())
			require.Equal(t, "freight 2000 EUR, tax 400 EUR", b.storedLines())
			require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 12).status, "the reading that knew the encoding stays")
			require.Equal(t, "freight 2000 EUR, tax 400 EUR", b.storedLines())
			require.Contains(t, b.reported("2015-03-12/fedex/report.html"), "keeps its earlier reading")

			require.Equal(t, exitClean, b.night("12 fedex --no-store --encoding="+name+" "+path).status)
			require.Equal(t, "2 lines matched 20.00 tax 4.00", b.outcome())
		})
	}
}

func TestAUPSFileNeedsNoEncoding(t *testing.T) {
	t.Parallel()
	content := upsRow("7.60", parcel(1), "SHP ISS FRT", "Standard Inlandsbeförderung", "5.45") +
		upsRow("7.60", parcel(1), "SHP ISS FSC", "Supplément carburant", "0.60") +
		upsRow("7.60", parcel(1), "SHP ISS ACC", "Zuschlag für Privatzustellung", "0.40") +
		upsRow("7.60", parcel(1), "SHP ISS TAX", "TVA à payer", "1.15")
	for _, name := range []string{"utf-8", "windows-1252"} {
		b := withParcels(t, "ups", 1, 645, "USD")
		b.file("a.csv", encoded(t, name, content))
		b.nightly(b.nightlyConfig(""), 10)
		require.Equal(t, "accessorial 40 USD, freight 545 USD, fuel 60 USD, tax 115 USD", b.storedLines(), name)
		require.NotContains(t, b.toReview(), "row_rejected")
	}
}

func TestAnUnknownEncodingIsAUsageError(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, got := range []result{b.nightly(b.nightlyConfig("  encoding: ansi"), 10), b.runOver([]string{os.DevNull}, "--encoding=ansi")} {
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, `the encoding "ansi" is unknown`)
	}
}
