package labelimage

import (
	"bytes"
	"compress/zlib"
	"sync"
)

// compressors are reused, because each allocates far more memory than a label takes.
var compressors = sync.Pool{New: func() any {
	w, _ := zlib.NewWriterLevel(nil, zlib.BestSpeed) // The level is valid.
	return w
}}

// Deflate compresses samples as PDF and PNG store them.
func Deflate(samples []byte) []byte {
	var out bytes.Buffer
	w := compressors.Get().(*zlib.Writer)
	defer compressors.Put(w)
	w.Reset(&out)
	_, _ = w.Write(samples) // Writing to a buffer cannot fail.
	_ = w.Close()
	return out.Bytes()
}
