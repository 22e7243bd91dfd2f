package main

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/gif"
	"math/rand/v2"

	"github.com/valyala/fasthttp"
)

// sellUPS returns a label with its GIF. UPS has no idempotency key, so every request is a new sale.
func (c *carrier) sellUPS(ctx *fasthttp.RequestCtx) {
	id := rand.Uint64N(1e16)
	defer c.journal.record(ctx, "", c.journal.sell(id))
	fmt.Fprintf(ctx, `{"ShipmentResponse":{"Response":{"ResponseStatus":{"Code":"1"}},"ShipmentResults":{`+
		`"ShipmentCharges":{"TotalCharges":{"CurrencyCode":"USD","MonetaryValue":"7.95"}},`+
		`"PackageResults":[{"TrackingNumber":"1Z%016d","ShippingLabel":{"GraphicImage":"`, id)
	ctx.Response.AppendBody(c.upsImage)
	ctx.Response.AppendBodyString(`"}}]}}}`)
}

// labelGIF returns an image that resembles a recorded domestic UPS label: about 32 KB, 1400 by 800 pixels, sideways,
// and black and white in a palette of 256 greys. Random cells stand for its text and barcodes.
func labelGIF() []byte {
	img, random := image.NewGray(image.Rect(0, 0, 1400, 800)), rand.New(rand.NewPCG(1, 1))
	draw.Draw(img, img.Rect, image.White, image.Point{}, draw.Src)
	fill := func(area image.Rectangle, cell image.Point) {
		for y := area.Min.Y; y < area.Max.Y; y += cell.Y {
			for x := area.Min.X; x < area.Max.X; x += cell.X {
				if random.IntN(2) == 0 {
					draw.Draw(img, image.Rect(x, y, x+cell.X, y+cell.Y), image.Black, image.Point{}, draw.Src)
				}
			}
		}
	}
	for x := 20; x < 700; x += 34 {
		fill(image.Rect(x, 460, x+20, 780), image.Pt(1, 3)) // A line of text.
	}
	fill(image.Rect(720, 60, 920, 740), image.Pt(200, 3)) // A barcode.
	fill(image.Rect(970, 60, 1170, 740), image.Pt(200, 3))

	greys := make(color.Palette, 256)
	for i := range greys {
		greys[i] = color.Gray{Y: uint8(i)}
	}
	var file bytes.Buffer
	_ = gif.Encode(&file, &image.Paletted{Pix: img.Pix, Stride: img.Stride, Rect: img.Rect, Palette: greys}, nil) // Writing to a buffer cannot fail.
	return file.Bytes()
}
