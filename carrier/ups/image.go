package ups

import (
	"bytes"
	"image"
	"image/color"
	"image/gif"
	"image/png"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/pdf"
)

// maxImageSide bounds the memory that decoding takes. A label is 1400 by 800 pixels.
const maxImageSide = 4000

// document returns the label in the requested format, or the empty document if it is unreadable.
func (w wireImage) document(format carrier.Format) carrier.Document {
	content := w.Content
	size, err := gif.DecodeConfig(bytes.NewReader(content))
	if err != nil || max(size.Width, size.Height) > maxImageSide {
		return carrierhttp.DocumentOf(format, content)
	}
	decoded, err := gif.Decode(bytes.NewReader(content))
	if err != nil || decoded.Bounds().Empty() {
		return carrier.Document{}
	}
	page := upright(decoded.(*image.Paletted))
	if format == carrier.PDF {
		return carrierhttp.DocumentOf(format, pdf.Image(page))
	}
	var out bytes.Buffer
	if png.Encode(&out, page) != nil {
		return carrier.Document{}
	}
	return carrierhttp.DocumentOf(format, out.Bytes())
}

// upright turns a landscape label clockwise and fits it to a 4:6 page without resampling its barcodes.
// UPS leaves the seventh inch blank. If it is not, the page grows, so that nothing is cut off.
func upright(src *image.Paletted) *image.Gray {
	var levels [256]uint8
	for i, c := range src.Palette {
		_, _, _, alpha := c.RGBA()
		if levels[i] = color.GrayModel.Convert(c).(color.Gray).Y; alpha == 0 {
			levels[i] = 0xff
		}
	}
	width, height := src.Rect.Dx(), src.Rect.Dy()
	at := func(x, y int) uint8 { return levels[src.Pix[y*src.Stride+x]] }
	if width > height {
		width, height = height, width
		at = func(x, y int) uint8 { return levels[src.Pix[(width-1-x)*src.Stride+y]] }
	}
	used := width * 3 / 2
	for y := used; y < height; y++ {
		for x := range width {
			if at(x, y) < 0x80 {
				used = y + 1
			}
		}
	}
	page := image.NewGray(image.Rect(0, 0, max(width, used*2/3), used))
	page.Pix = bytes.Repeat([]byte{0xff}, len(page.Pix))
	for y := range min(height, used) {
		for x := range width {
			page.Pix[y*page.Stride+x] = at(x, y)
		}
	}
	return page
}
