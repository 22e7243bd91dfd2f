package conformance

import (
	"bytes"
	"image/png"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestBarcodesScan(t *testing.T) {
	t.Parallel()
	if os.Getenv("SCAN_BARCODES") == "" {
		t.Skip("run make conformance, which installs zbarimg and pdftoppm")
	}
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		for _, format := range []carrier.Format{carrier.PNG, carrier.PDF} {
			label := bought(t, set.Buy(t.Context(), kind, accepted(t, set, kind, format)))
			picture := document(t, set.Adapter(kind), label, format)
			if format == carrier.PDF {
				picture = pipe(t, picture, exec.CommandContext(t.Context(), "pdftoppm", "-r", "203", "-gray", "-png", "-"))
			}
			size, err := png.DecodeConfig(bytes.NewReader(picture))
			require.NoError(t, err)
			require.Equal(t, size.Width*6, size.Height*4)
			scanned := pipe(t, picture, exec.CommandContext(t.Context(), "zbarimg", "--quiet", "--nodbus", "png:-"))
			require.Equal(t, "CODE-128:"+label.TrackingNo+"\n", string(scanned), format)
		}
	})
}

func TestEveryPieceHasItsOwnBarcode(t *testing.T) {
	t.Parallel()
	if os.Getenv("SCAN_BARCODES") == "" {
		t.Skip("run make conformance, which installs zbarimg and pdftoppm")
	}
	for _, kind := range []string{"sim", "ups", "fedex", "easypost", "shipengine"} {
		set, s := accounts.Start(t), inPieces(kind, 3)
		s.Format = carrier.PNG
		label := bought(t, set.Buy(t.Context(), kind, s))
		pieces := label.Pieces
		if fetcher, ok := set.Adapter(kind).(carrier.PieceFetcher); ok {
			var err error
			pieces, err = fetcher.PieceDocuments(t.Context(), documentRequest(label, s.Format))
			require.NoError(t, err)
		}
		for i, number := range set.Sim.Entries()[0].TrackingNos() {
			scanned := pipe(t, pieces[i].Document.Content, exec.CommandContext(t.Context(), "zbarimg", "--quiet", "--nodbus", "png:-"))
			require.Equal(t, "CODE-128:"+number+"\n", string(scanned), kind)
		}
	}
}

func pipe(t *testing.T, input []byte, cmd *exec.Cmd) []byte {
	t.Helper()
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), t.Output()
	output, err := cmd.Output()
	require.NoError(t, err)
	return output
}
