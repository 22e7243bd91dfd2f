package grpcapi

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"net/http"
	"sync"
)

// compressFrom is the size from which a response is compressed, if the client accepts that.
const compressFrom = 16 << 10

var gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}

// decodedSize returns the size of a unary request after decompression, without keeping the result. If the request is
// not one well-formed message within the limit, it returns the limit, and leaves the refusal to Connect.
func decodedSize(h http.Header, body []byte, limit int) int {
	framed, whole := h.Get("Grpc-Encoding") == "gzip", h.Get("Content-Encoding") == "gzip"
	switch {
	case !framed && !whole:
		return len(body)
	case framed && (whole || len(body) < frameSize || int(binary.BigEndian.Uint32(body[1:])) != len(body)-frameSize):
		return limit
	case framed && body[0] == 0: // A client may send any message uncompressed.
		return len(body)
	case framed:
		body = body[frameSize:]
	}
	reader, _ := gzipReaders.Get().(*gzip.Reader)
	defer gzipReaders.Put(reader)
	if reader.Reset(bytes.NewReader(body)) != nil {
		return limit
	}
	size, err := io.Copy(io.Discard, io.LimitReader(reader, int64(limit)))
	if err != nil {
		return limit
	}
	return max(int(size), len(body))
}
