// Package labelimage lays out the image of a shipping label on pages of 4 by 6 inches. It never resamples or
// stretches an image, because that would change the size of its barcodes.
package labelimage

import (
	"bytes"
	"image"
	"slices"
)

// MaxPixels bounds the memory that decoding takes. It allows a label of 4 by 8 inches at 600 dots per inch.
const MaxPixels = 2400 * 4800

const (
	white = 0xff

	// A pixel below this level is ink.
	inkLevel = 0x80
)

// pageWidths are 4 inches in pixels, at the resolutions that carriers use: 200, 203, 300 and 600 dots per inch.
var pageWidths = []int{800, 812, 1200, 2400}

// pageWidth returns 4 inches in the pixels of an upright image, or 0 if the image does not have a label's shape.
// Few files state their resolution, so it is inferred from the width.
func pageWidth(width, height int) int {
	shape := float64(height) / float64(width)
	if shape < 1.47 {
		return 0
	}
	for _, full := range pageWidths {
		if width <= full && width*50 >= full*49 { // A metric label is 100 mm wide, which is 1.6% less.
			return full
		}
	}
	if shape <= 1.53 {
		return width
	}
	return 0
}

// Crop returns an upright label that is exactly 4 inches wide. It is 6 inches long, unless there is content below
// the sixth inch: then it keeps its full length. Crop returns nil if the image does not have a label's shape.
func Crop(img *image.Gray) *image.Gray {
	width, height := pageWidth(img.Rect.Dx(), img.Rect.Dy()), img.Rect.Dy()
	if width == 0 {
		return nil
	}
	if sixInches, fiftiethInch := width*3/2, width/200; !hasContent(img, sixInches, fiftiethInch) {
		height = sixInches
	}
	return page(img, 0, height, width, height)
}

// Pages splits a result of [Crop] into pages of 4 by 6 inches. Text below the sixth inch, such as the terms on a UPS
// export, continues on a second page. Pages returns nil if the split would cut through print, or take a barcode
// off the first page.
func Pages(label *image.Gray) []*image.Gray {
	width, length := label.Rect.Dx(), label.Rect.Dy()
	sixInches, tenthInch := width*3/2, max(width/40, 2)
	if length <= sixInches {
		return []*image.Gray{label}
	}
	// The split may cross the two sides of a frame, but nothing else.
	split := sixInches
	for split > sixInches-tenthInch && min(inkRuns(row(label, split-1)), inkRuns(row(label, split))) > 2 {
		split--
	}
	// A thermal printer may not reach the very top of a label, so the second page has a margin.
	rest := page(label, split-tenthInch, length, width, sixInches)
	copy(rest.Pix, bytes.Repeat([]byte{white}, tenthInch*width))
	if split == sixInches-tenthInch || hasBars(label, split, 2*tenthInch) || hasInk(label, split-tenthInch+sixInches) {
		return nil
	}
	return []*image.Gray{page(label, 0, split, width, sixInches), rest}
}

// page returns a white page with the image's rows from top to bottom in its top left corner. If the image
// fills the page from its first row, the page shares the image's pixels.
func page(img *image.Gray, top, bottom, width, height int) *image.Gray {
	if top == 0 && width == img.Rect.Dx() && height <= min(bottom, img.Rect.Dy()) {
		return &image.Gray{Pix: img.Pix[:height*img.Stride], Stride: img.Stride, Rect: image.Rect(0, 0, width, height)}
	}
	out := &image.Gray{Pix: bytes.Repeat([]byte{white}, width*height), Stride: width, Rect: image.Rect(0, 0, width, height)}
	for y := top; y < min(bottom, top+height, img.Rect.Dy()); y++ {
		copy(row(out, y-top), row(img, y))
	}
	return out
}

func row(img *image.Gray, y int) []byte { return img.Pix[y*img.Stride:][:img.Rect.Dx()] }

// hasInk reports whether there is ink in the given row or below it.
func hasInk(img *image.Gray, top int) bool {
	return slices.ContainsFunc(img.Pix[min(top*img.Stride, len(img.Pix)):], isInk)
}

// hasContent is like [hasInk], but ignores the end of a frame that lies within the tolerance, in pixels, of that row and
// of the image's sides. UPS's frame ends up to two rows below the sixth inch [recorded].
func hasContent(img *image.Gray, top, tolerance int) bool {
	var inFrame bool // The rows are read upwards, so the frame's bottom line comes before its sides.
	for y := min(top+tolerance, img.Rect.Dy()) - 1; y >= top; y-- {
		pixels := row(img, y)
		middle := pixels[tolerance : len(pixels)-tolerance]
		switch {
		case !slices.ContainsFunc(middle, isPaper):
			inFrame = true
		case slices.ContainsFunc(middle, isInk), !inFrame && slices.ContainsFunc(pixels, isInk):
			return true
		}
	}
	return hasInk(img, top+tolerance)
}

func isInk(level byte) bool   { return level < inkLevel }
func isPaper(level byte) bool { return level >= inkLevel }

// inkRuns counts the separate stretches of ink in a row.
func inkRuns(pixels []byte) (n int) {
	for x, level := range pixels {
		if level < inkLevel && (x == 0 || pixels[x-1] >= inkLevel) {
			n++
		}
	}
	return n
}

// hasBars reports whether the image has a linear barcode of at least the given height, in row top or below it.
// Unlike text, a barcode has many edges that stay in the same columns from row to row.
func hasBars(img *image.Gray, top, height int) bool {
	const minBars = 15
	edges := make([]int, img.Rect.Dx()) // The number of consecutive rows in which ink has begun in each column.
	for y := top; y < img.Rect.Dy(); y++ {
		var bars int
		for x, pixels := 1, row(img, y); x < len(pixels); x++ {
			if pixels[x] >= inkLevel || pixels[x-1] < inkLevel {
				edges[x] = 0
			} else if edges[x]++; edges[x] >= height {
				bars++
			}
		}
		if bars >= minBars {
			return true
		}
	}
	return false
}
