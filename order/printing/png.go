package printing

import (
	"bytes"
	"compress/zlib"
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"math"
	"sync/atomic"

	"github.com/pdfcpu/pdfcpu/pkg/filter"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu"
	"github.com/pdfcpu/pdfcpu/pkg/pdfcpu/types"
	"golang.org/x/sync/errgroup"

	"waybill/carrier"
	"waybill/internal/labelimage"
)

const parallelConversions = 2

// Sizes of paper, in points.
var (
	labelPaper = types.Dim{Width: 288, Height: 432}
	formPapers = []types.Dim{{Width: 612, Height: 792}, {Width: 595.28, Height: 841.89}} // Letter and A4.
)

var errUnknownSize = errors.New("the image fits no page")

// convertImages replaces each PNG with a PDF, and refuses the labels that cannot be converted.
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
					f.Content, err = imagePDF(ctx, f.Content, f.isForm)
				}
				switch {
				case errors.Is(err, errUnknownSize):
					l.refuse(Incompatible, "%s is an image that does not fit 4 by 6 inches at its actual size. Print it separately.", f.name)
				case err != nil:
					l.refuse(Unreadable, "%s is not a readable PNG.", f.name)
				case size.Add(int64(len(f.Content))*int64(1+f.extraCopies)) > MaxBytes:
					return errTooLarge
				}
			}
			return nil
		})
	}
	return conversions.Wait()
}

// imagePDF returns a PNG as upright pages, without resampling it.
func imagePDF(ctx context.Context, content []byte, isForm bool) ([]byte, error) {
	size, err := png.DecodeConfig(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	if size.Width > labelimage.MaxPixels/size.Height {
		return nil, errUnknownSize
	}
	decoded, err := png.Decode(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	paper, pages := layOut(labelimage.Upright(decoded), isForm)
	if pages == nil {
		return nil, errUnknownSize
	}
	return writePages(ctx, paper, pages)
}

// layOut returns no pages if the image's actual size is unknown or does not fit, because scaling would change the width
// of its bars. Only a form may be on office paper.
func layOut(img *image.Gray, isForm bool) (types.Dim, []*image.Gray) {
	if label := labelimage.Crop(img); label != nil {
		return labelPaper, labelimage.Pages(label)
	}
	for _, paper := range formPapers {
		if isForm && math.Abs(float64(img.Rect.Dy())/float64(img.Rect.Dx())-paper.Height/paper.Width) < 0.005 {
			return paper, []*image.Gray{img}
		}
	}
	return types.Dim{}, nil
}

func stream(data []byte, dict types.Dict) types.StreamDict {
	var raw bytes.Buffer
	w, _ := zlib.NewWriterLevel(&raw, zlib.BestSpeed) // The level is valid, and writing to a buffer cannot fail.
	_, _ = w.Write(data)
	_ = w.Close()
	dict["Filter"], dict["Length"] = types.Name(filter.Flate), types.Integer(raw.Len())
	return types.StreamDict{Dict: dict, Raw: raw.Bytes(), StreamLength: new(int64(raw.Len()))}
}

// writePages returns a PDF in which each image fills a page.
func writePages(ctx context.Context, paper types.Dim, pages []*image.Gray) ([]byte, error) {
	doc, err := pdfcpu.CreateContextWithXRefTable(pdfConfig(), &paper)
	if err != nil {
		return nil, err
	}
	treeRef, err := doc.Pages()
	if err != nil {
		return nil, err
	}
	var kids types.Array
	for _, img := range pages {
		samples, bits := labelimage.Samples(img)
		pictureRef, pictureErr := doc.IndRefForNewObject(stream(samples, types.Dict{
			"Type": types.Name("XObject"), "Subtype": types.Name("Image"), "ColorSpace": types.Name("DeviceGray"),
			"Width": types.Integer(img.Rect.Dx()), "Height": types.Integer(img.Rect.Dy()), "BitsPerComponent": types.Integer(bits),
		}))
		drawingRef, drawingErr := doc.IndRefForNewObject(stream(fmt.Appendf(nil, "%g 0 0 %g 0 0 cm /Label Do", paper.Width, paper.Height), types.Dict{}))
		if err := errors.Join(pictureErr, drawingErr); err != nil {
			return nil, err
		}
		pageRef, err := doc.IndRefForNewObject(types.Dict{
			"Type": types.Name("Page"), "Parent": *treeRef, "Contents": *drawingRef,
			"Resources": types.Dict{"XObject": types.Dict{"Label": *pictureRef}},
		})
		if err != nil {
			return nil, err
		}
		kids = append(kids, *pageRef)
	}
	tree, err := doc.DereferenceDict(*treeRef)
	if err != nil {
		return nil, err
	}
	tree["Kids"], tree["Count"], doc.PageCount = kids, types.Integer(len(kids)), len(kids)
	var out bytes.Buffer
	err = writePDF(ctx, &out, doc)
	return out.Bytes(), err
}
