package grpcapi

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"sync"

	"connectrpc.com/connect"
)

// compressFrom is the size from which a response is compressed, if the client accepts that.
const compressFrom = 16 << 10

// withSizeLimit limits a request's messages to maxBytes, both as sent and after decompression.
func withSizeLimit(maxBytes int) connect.HandlerOption {
	return connect.WithHandlerOptions(
		connect.WithReadMaxBytes(maxBytes), connect.WithCompressMinBytes(compressFrom),
		connect.WithCompression("gzip",
			func() connect.Decompressor { return &limitedGzip{limit: maxBytes} },
			func() connect.Compressor { return gzip.NewWriter(io.Discard) }),
	)
}

// limitedGzip fails once its output exceeds the limit. Connect's own decompressor continues to the end, only to
// report the size, and 4 MiB can expand to 4 GiB.
type limitedGzip struct {
	reader      gzip.Reader
	limit, read int
}

func (g *limitedGzip) Reset(r io.Reader) error {
	g.read = 0
	return g.reader.Reset(r)
}

func (g *limitedGzip) Read(p []byte) (int, error) {
	n, err := g.reader.Read(p)
	if g.read += n; g.read > g.limit {
		return 0, connect.NewError(connect.CodeResourceExhausted, fmt.Errorf("the message exceeds the limit of %d bytes after decompression", g.limit))
	}
	return n, err
}

func (g *limitedGzip) Close() error { return g.reader.Close() }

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
