package labelimage

import (
	"encoding/binary"
	"image"
	"image/color"
)

// Upright returns the image as it looks on white paper, turned clockwise if it is wider than it is high. The result may share the
// image's pixels.
func Upright(img image.Image) *image.Gray {
	flat := grey(img)
	if flat.Rect.Dx() > flat.Rect.Dy() {
		return turned(flat)
	}
	return flat
}

// grey returns the image as it looks on white paper, without gaps between its rows.
func grey(img image.Image) *image.Gray {
	bounds := img.Bounds()
	width, height := bounds.Dx(), bounds.Dy()
	flat := &image.Gray{Stride: width, Rect: image.Rect(0, 0, width, height)}
	src, levels := indexed(img)
	if levels == ramp && src.Stride == width { // UPS's palette is the ramp [recorded].
		flat.Pix = src.Pix[:width*height]
		return flat
	}
	flat.Pix = make([]byte, width*height)
	for y := range height {
		pixels := row(flat, y)
		for x, index := range row(src, y) {
			pixels[x] = levels[index]
		}
	}
	return flat
}

// ramp gives each index its own level of grey.
var ramp = func() (levels [256]byte) {
	for i := range levels {
		levels[i] = byte(i)
	}
	return levels
}()

// indexed returns the image with one byte per pixel, and each byte's level of grey. It shares the pixels of a paletted or grey image.
func indexed(img image.Image) (indexes *image.Gray, levels [256]byte) {
	switch img := img.(type) {
	case *image.Paletted:
		for i, c := range img.Palette {
			levels[i] = onWhite(c)
		}
		return &image.Gray{Pix: img.Pix, Stride: img.Stride, Rect: img.Rect}, levels
	case *image.Gray:
		return img, ramp
	}
	bounds := img.Bounds()
	flat := image.NewGray(bounds)
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			flat.SetGray(x, y, color.Gray{Y: onWhite(img.At(x, y))})
		}
	}
	return flat, ramp
}

// onWhite returns the level of grey that a colour has on white paper.
func onWhite(c color.Color) byte {
	r, g, b, alpha := c.RGBA()
	return byte(((19595*r+38470*g+7471*b)>>16 + 0xffff - alpha) >> 8) //nolint:gosec // The colour is premultiplied, so the sum has 16 bits.
}

// turned returns the image turned clockwise. It moves blocks of 8 by 8 pixels, which is faster than moving single ones.
func turned(src *image.Gray) *image.Gray {
	width, height := src.Rect.Dy(), src.Rect.Dx()
	out := image.NewGray(image.Rect(0, 0, width, height))
	wholeWidth, wholeHeight := width&^7, height&^7
	for y := 0; y < wholeHeight; y += 8 {
		for x := 0; x < wholeWidth; x += 8 {
			turnBlock(out.Pix[y*width+x:], width, src.Pix[(width-8-x)*src.Stride+y:], src.Stride)
		}
	}
	for y := range height { // The right and bottom edges may not fill a block.
		x := wholeWidth
		if y >= wholeHeight {
			x = 0
		}
		for ; x < width; x++ {
			out.Pix[y*width+x] = src.Pix[(width-1-x)*src.Stride+y]
		}
	}
	return out
}

// turnBlock copies the block of 8 by 8 pixels that begins at src to dst, turned clockwise. It reads the rows from the bottom, each as a
// word. It then transposes them, by exchanging the off-diagonal quarters of squares of 8, 4 and 2 pixels.
func turnBlock(dst []byte, dstStride int, src []byte, srcStride int) {
	read := func(y int) uint64 { return binary.LittleEndian.Uint64(src[y*srcStride:]) }
	a, b, c, d, e, f, g, h := read(7), read(6), read(5), read(4), read(3), read(2), read(1), read(0)

	const fours, twos, ones = 0x00000000ffffffff, 0x0000ffff0000ffff, 0x00ff00ff00ff00ff
	a, e = exchange(a, e, 32, fours)
	b, f = exchange(b, f, 32, fours)
	c, g = exchange(c, g, 32, fours)
	d, h = exchange(d, h, 32, fours)
	a, c = exchange(a, c, 16, twos)
	b, d = exchange(b, d, 16, twos)
	e, g = exchange(e, g, 16, twos)
	f, h = exchange(f, h, 16, twos)
	a, b = exchange(a, b, 8, ones)
	c, d = exchange(c, d, 8, ones)
	e, f = exchange(e, f, 8, ones)
	g, h = exchange(g, h, 8, ones)
	for y, pixels := range [...]uint64{a, b, c, d, e, f, g, h} {
		binary.LittleEndian.PutUint64(dst[y*dstStride:], pixels)
	}
}

// exchange swaps the bits of b that are in mask with the bits of a that lie shift places higher.
func exchange(a, b uint64, shift int, mask uint64) (uint64, uint64) {
	differing := (a>>shift ^ b) & mask
	return a ^ differing<<shift, b ^ differing
}
