package labelimage

import (
	"encoding/binary"
	"image"
)

// Samples returns the image's rows as PDF and PNG store them, and the number of bits per pixel. That is 1 if every
// pixel is black or white, and 8 otherwise, so no pixel changes. Each row starts at a new byte.
func Samples(img *image.Gray) (samples []byte, bits int) {
	width, height := img.Rect.Dx(), img.Rect.Dy()
	if packed, ok := packBits(img); ok {
		return packed, 1
	}
	samples = make([]byte, 0, width*height)
	for y := range height {
		samples = append(samples, row(img, y)...)
	}
	return samples, 8
}

// packBits returns one bit for each pixel, with the leftmost pixel in the highest bit. It reports false if a pixel is grey.
func packBits(img *image.Gray) (packed []byte, ok bool) {
	stride := (img.Rect.Dx() + 7) / 8
	packed = make([]byte, 0, stride*img.Rect.Dy())
	padded := make([]byte, 8*stride)
	for y := range img.Rect.Dy() {
		copy(padded, row(img, y))
		for x := 0; x < len(padded); x += 8 {
			eight := binary.LittleEndian.Uint64(padded[x:])
			lowBits := eight & 0x0101010101010101
			if lowBits*white != eight {
				return nil, false
			}
			// The multiplication moves the low bit of byte i to bit 63-i.
			packed = append(packed, byte(lowBits*0x8040201008040201>>56))
		}
	}
	return packed, true
}
