package carrierhttp

import (
	"bytes"
	"image"
	"image/png"

	"waybill/carrier"
	"waybill/internal/platform/labelimage"
)

// CropLabel removes the blank end of a PNG label that is longer than 6 inches, so that software which fits it
// to 4 by 6 inches does not shrink it. Any other document is returned unchanged.
func CropLabel(d carrier.Document) carrier.Document {
	size, err := png.DecodeConfig(bytes.NewReader(d.Content))
	short, long := min(size.Width, size.Height), max(size.Width, size.Height)
	if err != nil || long*2 <= short*3 || long > labelimage.MaxPixels/short {
		return d
	}
	img, err := png.Decode(bytes.NewReader(d.Content))
	if err != nil {
		return d
	}
	if label := labelimage.Crop(labelimage.Upright(img)); label != nil && label.Rect.Dy() < long {
		return PNG(label)
	}
	return d
}

// PNG encodes an image. It returns the empty document if the image has no pixels.
func PNG(img *image.Gray) carrier.Document {
	var out bytes.Buffer
	if png.Encode(&out, img) != nil {
		return carrier.Document{}
	}
	return carrier.Document{Format: carrier.PNG, Content: out.Bytes()}
}
