package ups

import (
	"bytes"
	"compress/zlib"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/gif"
	"image/png"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

var blackAndWhite = color.Palette{color.White, color.Black}

// speckled returns an image of the palette's first colour, with random pixels of all its colours in the given area.
func speckled(width, height int, area image.Rectangle, palette color.Palette) *image.Paletted {
	img, random := image.NewPaletted(image.Rect(0, 0, width, height), palette), rand.New(rand.NewPCG(1, 2))
	area = area.Intersect(img.Rect)
	for y := area.Min.Y; y < area.Max.Y; y++ {
		for x := area.Min.X; x < area.Max.X; x++ {
			img.SetColorIndex(x, y, uint8(random.IntN(len(palette))))
		}
	}
	return img
}

func encodeGIF(t *testing.T, img *image.Paletted) []byte {
	t.Helper()
	var file bytes.Buffer
	require.NoError(t, gif.Encode(&file, img, nil))
	return file.Bytes()
}

// printed returns how an image should look on white paper, turned clockwise if it is wider than it is high.
func printed(img image.Image) *image.Gray {
	flat := image.NewGray(img.Bounds())
	draw.Draw(flat, flat.Rect, image.White, image.Point{}, draw.Src)
	draw.Draw(flat, flat.Rect, img, image.Point{}, draw.Over)
	width, height := flat.Rect.Dx(), flat.Rect.Dy()
	if width <= height {
		return flat
	}
	turned := image.NewGray(image.Rect(0, 0, height, width))
	for y := range height {
		for x := range width {
			turned.SetGray(height-1-y, x, flat.GrayAt(x, y))
		}
	}
	return turned
}

var pdfImage = regexp.MustCompile(`/Width (\d+) /Height (\d+) /ColorSpace /DeviceGray /BitsPerComponent (\d) /Filter /FlateDecode /Length \d+ >>\nstream\n`)

// readPDF returns the image of each page, and its bits per pixel.
func readPDF(t *testing.T, file []byte) (pages []*image.Gray, depths []int) {
	t.Helper()
	for _, match := range pdfImage.FindAllSubmatchIndex(file, -1) {
		number := func(group int) int {
			n, err := strconv.Atoi(string(file[match[2*group]:match[2*group+1]]))
			require.NoError(t, err)
			return n
		}
		width, height, bits := number(1), number(2), number(3)
		stream, err := zlib.NewReader(bytes.NewReader(file[match[1]:]))
		require.NoError(t, err)
		samples, err := io.ReadAll(stream)
		require.NoError(t, err)
		stride := (width*bits + 7) / 8
		require.Len(t, samples, stride*height)
		page := &image.Gray{Pix: samples, Stride: width, Rect: image.Rect(0, 0, width, height)}
		if bits == 1 {
			page.Pix = make([]byte, width*height)
			for i := range page.Pix {
				x, y := i%width, i/width
				page.Pix[i] = 0xff * (samples[y*stride+x/8] >> (7 - x%8) & 1)
			}
		}
		pages, depths = append(pages, page), append(depths, bits)
	}
	return pages, depths
}

// requireConverted checks that a GIF becomes a one-page PDF and a PNG with the given pixels and bits per pixel.
func requireConverted(t *testing.T, src *image.Paletted, want *image.Gray, bits int) {
	t.Helper()
	content := encodeGIF(t, src)
	pages, depths := readPDF(t, convertGIF(content, carrier.PDF))
	require.Len(t, pages, 1)
	requireSamePixels(t, want, pages[0])

	file := convertGIF(content, carrier.PNG)
	decoded, err := png.Decode(bytes.NewReader(file))
	require.NoError(t, err)
	requireSamePixels(t, want, printed(decoded))

	const bitDepthOffset = 24
	require.Equal(t, []int{bits, bits}, append(depths, int(file[bitDepthOffset])), "bits per pixel of the PDF and the PNG")
}

func requireSamePixels(t *testing.T, want, got *image.Gray) {
	t.Helper()
	require.Equal(t, want.Rect, got.Rect)
	require.True(t, bytes.Equal(want.Pix[:len(got.Pix)], got.Pix), "the pixels differ")
}

func TestConversionKeepsThePixelsOfEverySize(t *testing.T) {
	t.Parallel()
	for short := 1; short <= 25; short++ {
		t.Run(fmt.Sprint(short), func(t *testing.T) {
			t.Parallel()
			long := 2*short + 1 // The image does not have a label's shape, so it is not cropped.
			all := image.Rect(0, 0, long, long)
			for _, src := range []*image.Paletted{speckled(short, long, all, blackAndWhite), speckled(long, short, all, blackAndWhite)} {
				requireConverted(t, src, printed(src), 1)
			}
		})
	}
}

func TestConversionKeepsThePixelsOfEveryPalette(t *testing.T) {
	t.Parallel()
	var greys color.Palette
	for level := range 256 {
		greys = append(greys, color.Gray{Y: uint8(level)})
	}
	inverted := slices.Clone(greys)
	slices.Reverse(inverted)
	for name, tt := range map[string]struct {
		palette color.Palette
		bits    int
	}{
		"black first":          {color.Palette{color.Black, color.White}, 1},
		"one colour":           {color.Palette{color.White}, 1},
		"repeated colours":     {color.Palette{color.White, color.Black, color.Black, color.White, color.Black}, 1},
		"transparent":          {color.Palette{color.Transparent, color.Black}, 1},
		"grey":                 {color.Palette{color.White, color.Black, color.Gray{Y: 0x80}}, 8},
		"nearly white":         {color.Palette{color.Gray{Y: 0xfe}, color.Black}, 8},
		"nearly black":         {color.Palette{color.White, color.Gray{Y: 1}}, 8},
		"every grey":           {greys, 8},
		"every grey, inverted": {inverted, 8},
		"red":                  {color.Palette{color.White, color.RGBA{R: 0xff, A: 0xff}}, 8},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			src := speckled(51, 19, image.Rect(0, 0, 51, 19), tt.palette)
			requireConverted(t, src, printed(src), tt.bits)
		})
	}
}

// UPS's palette has 256 levels of grey, of which a label uses only black and white [recorded].
func TestOnlyAGreyPixelNeedsEightBits(t *testing.T) {
	t.Parallel()
	src := speckled(11, 3, image.Rect(0, 0, 11, 3), blackAndWhite)
	src.Palette = color.Palette{color.White, color.Black, color.Gray{Y: 0x7f}}
	requireConverted(t, src, printed(src), 1)

	src.Rect, src.Pix = image.Rect(0, 0, 11, 22), make([]byte, 11*22)
	for x := range 11 {
		clear(src.Pix)
		src.SetColorIndex(x, 21, 2)
		requireConverted(t, src, printed(src), 8)
	}
}

func TestEachPageOfAnExportHasItsOwnDepth(t *testing.T) {
	t.Parallel()
	src := speckled(1400, 800, image.Rect(0, 0, 1100, 800), blackAndWhite)
	src.Palette = color.Palette{color.White, color.Black, color.Gray{Y: 0x40}}
	src.SetColorIndex(1300, 799, 2)
	pages, depths := readPDF(t, convertGIF(encodeGIF(t, src), carrier.PDF))
	require.Equal(t, []int{1, 8}, depths)

	first, second := printed(src), printed(image.NewPaletted(image.Rect(0, 0, 800, 1200), blackAndWhite))
	first.Rect.Max.Y = 1200
	second.SetGray(0, 120, color.Gray{Y: 0x40}) // The second page has a margin of 20 rows.
	requireSamePixels(t, first, pages[0])
	requireSamePixels(t, second, pages[1])
}

// Random pixels cannot be compressed below one bit each. With eight bits per pixel, the files are over 40% larger than that.
func TestABlackAndWhiteLabelIsSmall(t *testing.T) {
	t.Parallel()
	const length, oneBitEach = 200, 200 * 800 / 8
	content := encodeGIF(t, speckled(1400, 800, image.Rect(0, 0, length, 800), blackAndWhite))
	for _, format := range []carrier.Format{carrier.PDF, carrier.PNG} {
		size := len(convertGIF(content, format))
		require.Less(t, size, oneBitEach*11/10, format)
	}
}
