// Package pdf writes one-page PDF files of 4 by 6 inches. The same input gives the same bytes.
package pdf

import (
	"bytes"
	"compress/zlib"
	"fmt"
	"image"
)

// Drawing returns a page with the given content stream. The font /F1 is Courier Bold in Latin-1.
func Drawing(content []byte) []byte {
	return page(content, "/Font << /F1 5 0 R >>",
		"<< /Type /Font /Subtype /Type1 /BaseFont /Courier-Bold /Encoding /WinAnsiEncoding >>")
}

// Image returns a page that the image fills. The image must not be a sub-image.
func Image(img *image.Gray) []byte {
	var pixels bytes.Buffer
	w := zlib.NewWriter(&pixels)
	_, _ = w.Write(img.Pix) // writing to a buffer cannot fail
	_ = w.Close()
	return page([]byte("288 0 0 432 0 0 cm /I1 Do"), "/XObject << /I1 5 0 R >>", stream(fmt.Sprintf(
		"/Subtype /Image /Width %d /Height %d /ColorSpace /DeviceGray /BitsPerComponent 8 /Filter /FlateDecode ",
		img.Rect.Dx(), img.Rect.Dy()), pixels.Bytes()))
}

func stream(entries string, data []byte) string {
	return fmt.Sprintf("<< %s/Length %d >>\nstream\n%s\nendstream", entries, len(data), data)
}

func page(content []byte, resources, resource string) []byte {
	objects := []string{
		"<< /Type /Catalog /Pages 2 0 R >>",
		"<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
		"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 288 432] /Contents 4 0 R /Resources << " + resources + " >> >>",
		stream("", content),
		resource,
	}
	var out, table bytes.Buffer
	out.WriteString("%PDF-1.4\n")
	for i, object := range objects {
		fmt.Fprintf(&table, "%010d 00000 n \n", out.Len())
		fmt.Fprintf(&out, "%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	start := out.Len()
	fmt.Fprintf(&out, "xref\n0 %d\n0000000000 65535 f \n%s", len(objects)+1, table.Bytes())
	fmt.Fprintf(&out, "trailer\n<< /Size %d /Root 1 0 R >>\nstartxref\n%d\n%%%%EOF\n", len(objects)+1, start)
	return out.Bytes()
}
