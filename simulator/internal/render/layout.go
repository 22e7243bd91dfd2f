package render

import (
	"cmp"
	"fmt"
	"image"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/boombuler/barcode/code128"

	"waybill/simulator/internal/ledger"
)

// A label is laid out in the dots of a 203 dpi printer, from the top left corner.
const (
	pageWidth, pageHeight = 812, 1218
	margin                = 40

	// A character is 8 by 16 dots times the scale of its line.
	charWidth, charHeight = 8, 16

	barTop, barHeight, barModule = 850, 220, 3
)

// papers are the page sizes in dots. A label keeps its size on a larger page, and is in its top left corner.
var papers = map[ledger.Paper]image.Point{
	"": {pageWidth, pageHeight}, ledger.Paper4x5: {pageWidth, 1015}, ledger.Paper4x7: {pageWidth, 1421},
	ledger.PaperA6: {839, 1183}, ledger.PaperA4: {1678, 2374}, ledger.Letter: {1726, 2233},
}

type textLine struct {
	top, scale int
	text       string
}

// layout returns the text of a label. Long lines are scaled down to fit the page.
func layout(charge ledger.Record) []textLine {
	var lines []textLine
	block := func(top, scale int, texts ...string) {
		for _, text := range texts {
			if text = strings.TrimSpace(text); text != "" {
				fitting := (pageWidth - 2*margin) / (charWidth * utf8.RuneCountInString(text))
				lines = append(lines, textLine{top, max(min(scale, fitting), 1), text})
				top += charHeight * scale
			}
		}
	}
	o := charge.Order
	block(30, 4, "SAMPLE - DO NOT SHIP")
	block(120, 2, addressLines(cmp.Or(o.ReturnAddress, o.ShipFrom), "FROM")...)
	block(350, 3, addressLines(o.ShipTo, "SHIP TO")...)
	block(690, 2, append([]string{fmt.Sprintf("%s  %d g", o.Service, o.WeightG), charge.Reference}, o.Printed...)...)
	block(barTop+barHeight+20, 3, charge.TrackingNo)
	return lines
}

func addressLines(p *ledger.Address, heading string) []string {
	if p == nil {
		return nil
	}
	place := strings.Join(strings.Fields(p.City+" "+p.State+" "+p.PostalCode+" "+p.Country), " ")
	return slices.Compact([]string{heading, p.Name, p.Company, p.Street1, p.Street2, place})
}

// bars returns the bars of the tracking number in Code 128, or none if there is no number.
func bars(trackingNo string) []image.Rectangle {
	code, err := code128.Encode(trackingNo)
	if err != nil {
		return nil
	}
	var rects []image.Rectangle
	for module := range code.Bounds().Dx() {
		if red, _, _, _ := code.At(module, 0).RGBA(); red != 0 {
			continue
		}
		left := margin + module*barModule
		if last := len(rects) - 1; last >= 0 && rects[last].Max.X == left {
			rects[last].Max.X += barModule
		} else {
			rects = append(rects, image.Rect(left, barTop, left+barModule, barTop+barHeight))
		}
	}
	return rects
}

// upsFrame returns the frame of a UPS label that is 4 inches wide. As in UPS's recorded labels, it ends two rows
// below the sixth inch.
func upsFrame(width int) []image.Rectangle {
	end := width*3/2 + 2
	return []image.Rectangle{
		image.Rect(0, 0, width, 2), image.Rect(0, 0, 2, end), image.Rect(width-3, 0, width, end), image.Rect(0, end-3, width, end),
	}
}
