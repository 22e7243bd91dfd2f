// Package render draws labels and customs forms. The same charge always gives the same bytes.
package render

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"strings"

	"golang.org/x/image/font/inconsolata"
	"golang.org/x/image/math/fixed"
	"golang.org/x/text/encoding/charmap"

	"waybill/internal/pdf"
	"waybill/simulator/internal/ledger"
)

var printers = map[ledger.Format]func(ledger.Record) []byte{"pdf": printPDF, "png": printPNG, "zpl": printZPL}

var mediaTypes = map[ledger.Format]string{"pdf": "application/pdf", "png": "image/png", "zpl": "application/zpl"}

// MediaType returns the media type of a format, or "" if the format is not supported.
func MediaType(f ledger.Format) string { return mediaTypes[f] }

// Label renders the label in a supported format.
func Label(charge ledger.Record, f ledger.Format) []byte { return printers[f](charge) }

// LabelBase64 is [Label] in base64.
func LabelBase64(charge ledger.Record, f ledger.Format) string {
	return base64.StdEncoding.EncodeToString(Label(charge, f))
}

// CommercialInvoice renders a placeholder PDF for a shipment with a customs declaration.
func CommercialInvoice(charge ledger.Record) []byte {
	return drawPDF(ledger.Letter, []textLine{{30, 3, "SAMPLE COMMERCIAL INVOICE"}, {120, 2, charge.TrackingNo}}, nil)
}

// CommercialInvoiceBase64 is [CommercialInvoice] in base64.
func CommercialInvoiceBase64(charge ledger.Record) string {
	return base64.StdEncoding.EncodeToString(CommercialInvoice(charge))
}

// Manifest renders a form as a PDF with the barcode of its id.
func Manifest(m ledger.Manifest) []byte {
	lines := []textLine{{30, 3, "SAMPLE MANIFEST"}, {120, 2, fmt.Sprintf("%s  %d parcels", m.ShipDate, len(m.TrackingNos))}, {barTop + barHeight + 20, 3, m.ID}}
	return drawPDF("", lines, bars(m.ID))
}

// AuxiliaryZPLBase64 renders a further label that goes with an export, such as a copy of the air waybill.
func AuxiliaryZPLBase64(charge ledger.Record, title string) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "^XA^FO40,40^A0N,39,39^FDSAMPLE %s %s^FS^XZ\n", title, charge.TrackingNo))
}

var zplEscapes = strings.NewReplacer("_", "_5F", "^", "_5E", "~", "_7E")

func printZPL(charge ledger.Record) []byte {
	out := fmt.Appendf(nil, "^XA\n^CI28^PW%d^LL%d\n", pageWidth, papers[charge.Order.Paper].Y)
	for _, line := range layout(charge) {
		size := 13 * line.scale
		if strings.HasPrefix(charge.Dialect, "usps") { // USPS writes UTF-8 into a template that selects Windows-1252.
			line.text, _ = charmap.Windows1252.NewDecoder().String(line.text)
		}
		out = fmt.Appendf(out, "^FO%d,%d^A0N,%d,%d^FH^FD%s^FS\n", margin, line.top, size, size, zplEscapes.Replace(line.text))
	}
	return fmt.Appendf(out, "^FO%d,%d^BY%d^BCN,%d,N,N,N^FD%s^FS\n^XZ\n", margin, barTop, barModule, barHeight, charge.TrackingNo)
}

func printPDF(charge ledger.Record) []byte {
	return drawPDF(charge.Order.Paper, layout(charge), bars(charge.TrackingNo))
}

var pdfEscapes = strings.NewReplacer(`\`, `\\`, "(", `\(`, ")", `\)`)

func drawPDF(paper ledger.Paper, lines []textLine, rects []image.Rectangle) []byte {
	page := papers[paper]
	out := []byte("0.35468 0 0 0.35468 0 0 cm\n") // 72 points per 203 dots
	for _, line := range lines {
		size := 13 * line.scale
		out = fmt.Appendf(out, "BT /F1 %d Tf %d %d Td (", size, margin, page.Y-line.top-size)
		for _, r := range pdfEscapes.Replace(line.text) {
			b, _ := charmap.Windows1252.EncodeRune(r)
			out = append(out, b)
		}
		out = append(out, ") Tj ET\n"...)
	}
	for _, r := range rects {
		out = fmt.Appendf(out, "%d %d %d %d re\n", r.Min.X, page.Y-r.Max.Y, r.Dx(), r.Dy())
	}
	if len(rects) > 0 {
		out = append(out, 'f')
	}
	return pdf.Drawing(page.Mul(72).Add(image.Pt(101, 101)).Div(203), out)
}

func printPNG(charge ledger.Record) []byte {
	rects := bars(charge.TrackingNo)
	if charge.Order.Paper == ledger.Paper4x7 { // Only UPS's labels have this size.
		rects = append(rects, upsFrame(pageWidth)...)
	}
	var out bytes.Buffer
	encoder := png.Encoder{CompressionLevel: png.BestSpeed}
	_ = encoder.Encode(&out, raster(layout(charge), rects, papers[charge.Order.Paper], image.Pt)) // writing to a buffer cannot fail
	return out.Bytes()
}

// SidewaysGIF renders the label as UPS does: rotated, framed, and seven inches long. An export has terms
// below the frame.
func SidewaysGIF(charge ledger.Record) []byte {
	lines := layout(charge)
	if charge.Order.Customs {
		lines = append(lines, textLine{1209, 1, "SAMPLE TERMS OF CARRIAGE"}, textLine{1360, 1, "END OF TERMS"})
	}
	var out bytes.Buffer
	turn := func(x, y int) image.Point { return image.Pt(y, 799-x) }
	_ = gif.Encode(&out, raster(lines, append(bars(charge.TrackingNo), upsFrame(800)...), image.Pt(1400, 800), turn), nil) // writing to a buffer cannot fail
	return out.Bytes()
}

// raster draws the label in black and white. The function place maps its dots to pixels.
func raster(lines []textLine, rects []image.Rectangle, size image.Point, place func(x, y int) image.Point) *image.Paletted {
	img := image.NewPaletted(image.Rectangle{Max: size}, color.Palette{color.White, color.Black})
	fill := func(r image.Rectangle) {
		for i := range r.Dx() * r.Dy() {
			p := place(r.Min.X+i%r.Dx(), r.Min.Y+i/r.Dx())
			img.SetColorIndex(p.X, p.Y, 1)
		}
	}
	for _, bar := range rects {
		fill(bar)
	}
	for _, line := range lines {
		for column, r := range []rune(line.text) {
			box, mask, origin, _, _ := inconsolata.Bold8x16.Glyph(fixed.P(column*charWidth, 13), r)
			for i := range box.Dx() * box.Dy() {
				dot := image.Pt(i%box.Dx(), i/box.Dx())
				if _, _, _, alpha := mask.At(origin.X+dot.X, origin.Y+dot.Y).RGBA(); alpha > 0x7000 {
					fill(image.Rect(0, 0, line.scale, line.scale).Add(box.Min.Add(dot).Mul(line.scale)).Add(image.Pt(margin, line.top)))
				}
			}
		}
	}
	return img
}
