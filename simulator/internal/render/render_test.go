package render

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator/internal/ledger"
)

func sampleCharge() ledger.Record {
	return ledger.Record{
		Entry: ledger.Entry{TrackingNo: "SIM000000001ABCDEF", Reference: "REF1"},
		Order: &ledger.Order{
			Service: "ground", Printed: []string{"#1001"},
			ShipFrom: &ledger.Address{Name: "Dispatch", Street1: "1 Dock Road"},
			ShipTo:   &ledger.Address{Name: `Zoë ^XZ~_) Tj (\`, Street1: "12 Elm Street"},
		},
	}
}

func TestLabelsShowTheShipment(t *testing.T) {
	t.Parallel()
	for _, f := range []ledger.Format{"pdf", "zpl"} {
		content := string(printers[f](sampleCharge()))
		for _, text := range []string{"SIM000000001ABCDEF", "REF1", "#1001", "1 Dock Road", "12 Elm Street", "SAMPLE"} {
			require.Contains(t, content, text, f)
		}
	}
	for f, draw := range printers {
		first, second := draw(sampleCharge()), draw(sampleCharge())
		require.Equal(t, first, second, f)
	}
}

func TestAddressesStayText(t *testing.T) {
	t.Parallel()
	require.Contains(t, string(printZPL(sampleCharge())), "^FDZoë _5EXZ_7E_5F)")
	require.Contains(t, string(printPDF(sampleCharge())), "(Zo\xeb"+` ^XZ~_\) Tj \(\\) Tj`)
}

func TestPNGIs4By6(t *testing.T) {
	t.Parallel()
	img, err := png.Decode(bytes.NewReader(printPNG(sampleCharge())))
	require.NoError(t, err)
	require.Equal(t, image.Rect(0, 0, 4*203, 6*203), img.Bounds())
}

func TestPDFTableOfOffsets(t *testing.T) {
	t.Parallel()
	file := printPDF(sampleCharge())
	offsets := regexp.MustCompile(`(?m)^(\d{10}) 00000 n $`).FindAllSubmatch(file, -1)
	require.Len(t, offsets, 5)
	for i, match := range offsets {
		at, err := strconv.Atoi(string(match[1]))
		require.NoError(t, err)
		require.True(t, bytes.HasPrefix(file[at:], fmt.Appendf(nil, "%d 0 obj\n", i+1)))
	}
	start := regexp.MustCompile(`startxref\n(\d+)\n%%EOF\n$`).FindSubmatch(file)
	require.NotNil(t, start)
	at, err := strconv.Atoi(string(start[1]))
	require.NoError(t, err)
	require.True(t, bytes.HasPrefix(file[at:], []byte("xref\n")))
}
