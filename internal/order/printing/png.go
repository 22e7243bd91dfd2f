package printing

import (
	"bytes"
	"compress/zlib"
	"context"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"sync/atomic"

	"github.com/pdfcpu/pdfcpu/pkg/filter"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/types"
	"golang.org/x/sync/errgroup"

	"waybill/carrier"
)

const (
	// Every PNG label is ordered at 4 by 6 inches, which is this many points.
	pageWidth, pageHeight = 288, 432

	// maxPixels allows a label of 600 dots per inch.
	maxPixels = 2500 * 3750

	parallelConversions = 2
)

var errNotLabelSize = errors.New("the image is not 4 by 6 inches")

// convertImages replaces each PNG with a PDF page, and refuses the labels that cannot be converted.
func convertImages(ctx context.Context, labels []*label) error {
	var size atomic.Int64
	conversions, ctx := errgroup.WithContext(ctx)
	conversions.SetLimit(parallelConversions)
	for _, l := range labels {
		conversions.Go(func() error {
			for i := range l.files {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				f := &l.files[i]
				var err error
				if f.Format == carrier.PNG {
					f.Content, err = imagePDF(ctx, f.Content)
				}
				switch {
				case errors.Is(err, errNotLabelSize):
					l.refuse(Incompatible, "%s is an image that is not 4 by 6 inches. Print it separately.", f.name)
				case err != nil:
					l.refuse(Unreadable, "%s is not a readable PNG.", f.name)
				case size.Add(int64(len(f.Content))) > MaxBytes:
					return errTooLarge
				}
			}
			return nil
		})
	}
	return conversions.Wait()
}

// imagePDF returns an upright page that the PNG fills, without resampling. Any other shape than 4 by 6 is
// refused, because scaling would change the width of the bars.
func imagePDF(ctx context.Context, content []byte) ([]byte, error) {
	size, err := png.DecodeConfig(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	short, long := float64(min(size.Width, size.Height)), float64(max(size.Width, size.Height))
	if math.Abs(long/short-1.5) > 0.03 || short*long > maxPixels {
		return nil, errNotLabelSize
	}
	img, err := png.Decode(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	placement := fmt.Sprintf("%d 0 0 %d 0 0", pageWidth, pageHeight)
	if size.Width > size.Height {
		placement = fmt.Sprintf("0 %d -%d 0 %[2]d 0", pageHeight, pageWidth)
	}
	return onePage(ctx, placement+" cm /Label Do", stream(grayPixels(img), types.Dict{
		"Type": types.Name("XObject"), "Subtype": types.Name("Image"), "ColorSpace": types.Name("DeviceGray"),
		"Width": types.Integer(size.Width), "Height": types.Integer(size.Height), "BitsPerComponent": types.Integer(8),
	}))
}

// grayPixels returns the image as it looks on white paper, with one byte per pixel.
func grayPixels(img image.Image) []byte {
	onWhite := func(c color.RGBA64) byte {
		gray := (19595*uint32(c.R) + 38470*uint32(c.G) + 7471*uint32(c.B)) >> 16
		return byte((gray + 0xffff - uint32(c.A)) >> 8) //nolint:gosec // The colour is premultiplied, so the sum has 16 bits.
	}
	switch img := img.(type) {
	case *image.Gray:
		return img.Pix
	case *image.Paletted:
		var shades [256]byte
		for i, c := range img.Palette {
			shades[i] = onWhite(color.RGBA64Model.Convert(c).(color.RGBA64))
		}
		for i, index := range img.Pix {
			img.Pix[i] = shades[index]
		}
		return img.Pix
	}
	bounds, source := img.Bounds(), img.(image.RGBA64Image) // Every type that package png returns is one.
	pixels := make([]byte, 0, bounds.Dx()*bounds.Dy())
	for y := range bounds.Dy() {
		for x := range bounds.Dx() {
			pixels = append(pixels, onWhite(source.RGBA64At(x, y)))
		}
	}
	return pixels
}

func stream(data []byte, dict types.Dict) types.StreamDict {
	var raw bytes.Buffer
	w, _ := zlib.NewWriterLevel(&raw, zlib.BestSpeed) // The level is valid, and writing to a buffer cannot fail.
	_, _ = w.Write(data)
	_ = w.Close()
	dict["Filter"], dict["Length"] = types.Name(filter.Flate), types.Integer(raw.Len())
	return types.StreamDict{Dict: dict, Raw: raw.Bytes(), StreamLength: new(int64(raw.Len()))}
}

// onePage returns a PDF with the given drawing, in which the picture is named /Label.
func onePage(ctx context.Context, drawing string, picture types.StreamDict) ([]byte, error) {
	doc, err := pdfcpu.CreateContextWithXRefTable(pdfConfig(), &types.Dim{Width: pageWidth, Height: pageHeight})
	if err != nil {
		return nil, err
	}
	pictureRef, pictureErr := doc.IndRefForNewObject(picture)
	drawingRef, drawingErr := doc.IndRefForNewObject(stream([]byte(drawing), types.Dict{}))
	treeRef, treeErr := doc.Pages()
	if err := errors.Join(pictureErr, drawingErr, treeErr); err != nil {
		return nil, err
	}
	pageRef, pageErr := doc.IndRefForNewObject(types.Dict{
		"Type": types.Name("Page"), "Parent": *treeRef, "Contents": *drawingRef,
		"Resources": types.Dict{"XObject": types.Dict{"Label": *pictureRef}},
	})
	tree, treeErr := doc.DereferenceDict(*treeRef)
	if err := errors.Join(pageErr, treeErr); err != nil {
		return nil, err
	}
	tree["Kids"], tree["Count"], doc.PageCount = types.Array{*pageRef}, types.Integer(1), 1
	var out bytes.Buffer
	err = writePDF(ctx, &out, doc)
	return out.Bytes(), err
}
