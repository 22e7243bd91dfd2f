package printing

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"uuid"

	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/validate"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing/printingtest"
)

func pdfFile(objects ...string) carrier.Document {
	out, table := []byte("%PDF-1.4\n"), ""
	for i, object := range objects {
		table += fmt.Sprintf("%010d 00000 n \n", len(out))
		out = fmt.Appendf(out, "%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	return carrier.Document{Format: carrier.PDF, Content: fmt.Appendf(out,
		"xref\n0 %d\n0000000000 65535 f \n%strailer\n<< /Size %[1]d /Root 1 0 R >>\nstartxref\n%[3]d\n%%%%EOF\n", len(objects)+1, table, len(out))}
}

// page is a PDF that tests recognise by its width. The page inherits its size and the given attributes.
func page(width int, inherited string) carrier.Document {
	return pdfFile(
		`<< /Type /Catalog /Pages 2 0 R /OpenAction << /S /JavaScript /JS (this.print) >> >>`,
		fmt.Sprintf(`<< /Type /Pages /Kids [3 0 R] /Count 1 /MediaBox [0 0 %d 432] %s >>`, width, inherited),
		`<< /Type /Page /Parent 2 0 R /Contents 4 0 R /Resources << >> >>`,
		"<< /Length 12 >>\nstream\n0 0 9 9 re f\nendstream")
}

func picture(t *testing.T, img image.Image) carrier.Document {
	t.Helper()
	var out bytes.Buffer
	require.NoError(t, png.Encode(&out, img))
	return carrier.Document{Format: carrier.PNG, Content: out.Bytes()}
}

// pages returns the width and rotation of each page.
func pages(t *testing.T, content []byte) (all []string) {
	t.Helper()
	doc, err := pdfcpu.Read(t.Context(), bytes.NewReader(content), pdfConfig())
	require.NoError(t, err)
	require.NoError(t, validate.XRefTable(t.Context(), doc))
	for no := range doc.PageCount {
		_, _, attributes, err := doc.PageDict(t.Context(), no+1, false)
		require.NoError(t, err)
		all = append(all, fmt.Sprintf("%.0f/%d", attributes.MediaBox.Width(), attributes.Rotate))
	}
	return all
}

func TestPDFKeepsEachPagesSize(t *testing.T) {
	t.Parallel()
	f := setup(t)
	result := f.run(Request{Format: carrier.PDF, Forms: true, IDs: []uuid.UUID{
		f.label(page(101, "/Rotate 90")),
		printingtest.Label(t, f.db, []carrier.Document{page(102, ""), page(103, "")}, carrier.Form{Kind: carrier.CommercialInvoice, Document: page(612, "")}),
		f.label(picture(t, image.NewRGBA(image.Rect(0, 0, 120, 80)))),
		f.label(page(104, "/Rotate 180")),
	}})
	require.Empty(t, result.Problems)
	require.Equal(t, []string{"101/90", "102/0", "103/0", "612/0", "288/0", "104/180"}, pages(t, result.Document.Content))
	require.NotContains(t, string(result.Document.Content), "JavaScript")
}

func TestPDFUsesOneBitForABlackAndWhiteImage(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint8]string{0xff: "/BitsPerComponent 1", 0xfe: "/BitsPerComponent 8"} {
		img := image.NewGray(image.Rect(0, 0, 82, 123))
		img.SetGray(81, 122, color.Gray{Y: level})
		content, err := imagePDF(picture(t, img).Content, false)
		require.NoError(t, err)
		var merged bytes.Buffer
		require.NoError(t, merge(t.Context(), &merged, [][]byte{content, content}))
		require.Equal(t, 2, bytes.Count(merged.Bytes(), []byte(want)))
	}
}

func TestPDFOfAFullWave(t *testing.T) {
	t.Parallel()
	var files [][]byte
	var want []string
	for i := range MaxPieces {
		files, want = append(files, page(100+i, "").Content), append(want, fmt.Sprintf("%d/0", 100+i))
	}
	var out bytes.Buffer
	require.NoError(t, merge(t.Context(), &out, files))
	require.Equal(t, want, pages(t, out.Bytes()))
}

func TestPDFReportsUnreadableLabels(t *testing.T) {
	t.Parallel()
	f := setup(t)
	const catalog = `<< /Type /Catalog /Pages 2 0 R >>`
	cut := picture(t, image.NewGray(image.Rect(0, 0, 80, 120)))
	cut.Content = cut.Content[:50]
	r := Request{Format: carrier.PDF, IDs: []uuid.UUID{
		f.label(carrier.Document{Format: carrier.PDF, Content: []byte("<html>Service unavailable</html>")}),
		f.label(page(101, "")),
		f.label(page(102, ""), carrier.Document{Format: carrier.PDF, Content: page(103, "").Content[:120]}),
		f.label(pdfFile(catalog, `<< /Type /Pages /Kids [2 0 R] /Count 1 >>`)),
		f.label(pdfFile(catalog, `<< /Type /Pages /Kids [] /Count 0 >>`)),
		f.label(pdfFile(catalog, string(bytes.Repeat([]byte("["), 500_000)))),
		f.label(cut),
		f.label(carrier.Document{Format: carrier.PDF, Content: bytes.Replace(page(105, "").Content, []byte("Contents 4"), []byte("Contents 9"), 1)}),
		f.label(picture(t, image.NewGray(image.Rect(0, 0, 85, 110)))),
		f.label(page(104, "")),
	}}
	result := f.run(r)
	require.Equal(t, append(slices.Repeat([]Reason{Unreadable}, 7), Incompatible), reasons(result))
	require.Equal(t, "The label of piece 2 is not a readable PDF.", result.Problems[1].Detail)
	require.Equal(t, []string{"101/0", "104/0"}, pages(t, f.printOthers(r, result)))
}

// A damaged file is either refused, or leaves the other pages intact.
func TestPDFSurvivesDamage(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		damaged := page(102, "")
		for range 1 + random.IntN(3) {
			damaged.Content[random.IntN(len(damaged.Content))] = "0123R[]<>/( x"[random.IntN(13)]
		}
		labels := []*label{{files: []file{{Document: damaged}}}, {files: []file{{Document: page(101, "")}}}, {files: []file{{Document: damaged}}}}
		content, err := joinPDF(t.Context(), labels)
		require.NoError(t, err, "%s", damaged.Content)
		got := pages(t, content)
		require.Len(t, got, len(printable(labels)), "%s", damaged.Content)
		require.Contains(t, got, "101/0")
	}
}

func TestPDFWritesNoConfiguration(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	converted, err := imagePDF(picture(t, image.NewGray(image.Rect(0, 0, 80, 120))).Content, false)
	require.NoError(t, err)
	require.NoError(t, merge(t.Context(), io.Discard, [][]byte{converted, page(100, "").Content}))
	entries, err := os.ReadDir(home)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestPDFLaysOutImagesAtTheirActualSize(t *testing.T) {
	t.Parallel()
	blank := func(width, height int) *image.Paletted {
		return image.NewPaletted(image.Rect(0, 0, width, height), color.Palette{color.White, color.Black})
	}
	withTerms := blank(800, 1400)
	withTerms.SetColorIndex(10, 1392, 1)
	framed := blank(800, 1400)
	draw.Draw(framed, image.Rect(0, 1199, 800, 1202), image.Black, image.Point{}, draw.Src)
	for name, tt := range map[string]struct {
		img    image.Image
		isForm bool
		want   []string
	}{
		"blank seventh inch":   {blank(1400, 800), false, []string{"288/0"}},
		"UPS's frame":          {framed, false, []string{"288/0"}},
		"ink in the last inch": {withTerms, false, []string{"288/0", "288/0"}},
		"4x6 form":             {blank(80, 120), true, []string{"288/0"}},
		"letter form":          {blank(85, 110), true, []string{"612/0"}},
		"A4 form":              {blank(210, 297), true, []string{"595/0"}},
	} {
		content, err := imagePDF(picture(t, tt.img).Content, tt.isForm)
		require.NoError(t, err, name)
		require.Equal(t, tt.want, pages(t, content), name)
	}
	_, err := imagePDF(picture(t, blank(80, 80)).Content, true)
	require.ErrorIs(t, err, errUnknownSize)
}

func TestPDFPrintsEveryCopy(t *testing.T) {
	t.Parallel()
	f := setup(t)
	r := Request{Format: carrier.PDF, IDs: []uuid.UUID{printingtest.Label(t, f.db, []carrier.Document{page(101, "")},
		carrier.Form{Kind: carrier.AuxiliaryLabel, Document: page(102, ""), Copies: 2},
		carrier.Form{Kind: carrier.CommercialInvoice, Document: page(103, ""), Copies: 3},
		carrier.Form{Kind: carrier.Receipt, Document: carrier.Document{Format: carrier.HTML, Content: []byte("<html>")}},
		carrier.Form{Kind: carrier.UnknownForm, Document: picture(t, image.NewGray(image.Rect(0, 0, 80, 120)))},
	)}}
	require.Equal(t, []string{"101/0", "102/0", "102/0"}, pages(t, f.run(r).Document.Content))
	r.Forms = true
	require.Equal(t, []string{"101/0", "102/0", "102/0", "103/0", "103/0", "103/0", "288/0"}, pages(t, f.run(r).Document.Content))
}
