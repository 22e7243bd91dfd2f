package main

import (
	"fmt"
	"math/rand/v2"
)

// labelPDF returns a valid page of about the given size. Most of it is an incompressible image.
func labelPDF(size int) []byte {
	const overhead, drawing = 730, "288 0 0 432 0 0 cm /I Do"
	pixels := make([]byte, max(size-overhead, 1))
	for i := range pixels {
		pixels[i] = rand.N[byte](255)
	}
	objects := []string{
		"<</Type/Catalog/Pages 2 0 R>>",
		"<</Type/Pages/Kids[3 0 R]/Count 1>>",
		"<</Type/Page/Parent 2 0 R/MediaBox[0 0 288 432]/Contents 4 0 R/Resources<</XObject<</I 5 0 R>>>>>>",
		fmt.Sprintf("<</Length %d>>\nstream\n%s\nendstream", len(drawing), drawing),
		fmt.Sprintf("<</Subtype/Image/Width %d/Height 1/ColorSpace/DeviceGray/BitsPerComponent 8/Length %[1]d>>\nstream\n%s\nendstream", len(pixels), pixels),
	}
	out, table := []byte("%PDF-1.4\n"), ""
	for i, object := range objects {
		table += fmt.Sprintf("%010d 00000 n \n", len(out))
		out = fmt.Appendf(out, "%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	return fmt.Appendf(out, "xref\n0 6\n0000000000 65535 f \n%strailer\n<</Size 6/Root 1 0 R>>\nstartxref\n%d\n%%%%EOF\n", table, len(out))
}
