package grpcapi

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func zipped(t *testing.T, size int) []byte {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write(make([]byte, size))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.Bytes()
}

func TestDecodedSize(t *testing.T) {
	t.Parallel()
	const limit = 10_000
	frame := func(flags byte, message []byte) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{flags}, uint32(len(message))), message...)
	}
	framed, whole := http.Header{"Grpc-Encoding": {"gzip"}}, http.Header{"Content-Encoding": {"gzip"}}
	for name, c := range map[string]struct {
		header http.Header
		body   []byte
		want   int
	}{
		"Plain":       {nil, make([]byte, 70), 70},
		"PlainFrame":  {framed, frame(0, make([]byte, 70)), 75},
		"Frame":       {framed, frame(1, zipped(t, 5000)), 5000},
		"Connect":     {whole, zipped(t, 5000), 5000},
		"TwoMembers":  {whole, append(zipped(t, 5000), zipped(t, 1)...), 5001},
		"TwoFrames":   {framed, append(frame(0, nil), frame(1, zipped(t, 5000))...), limit},
		"TooLarge":    {whole, zipped(t, 2*limit), limit},
		"NotGzip":     {whole, make([]byte, 70), limit},
		"NoFrame":     {framed, nil, limit},
		"BothHeaders": {http.Header{"Grpc-Encoding": {"gzip"}, "Content-Encoding": {"gzip"}}, frame(0, nil), limit},
	} {
		require.Equal(t, c.want, decodedSize(c.header, c.body, limit), name)
	}
}

func TestDecompressionStopsAtTheLimit(t *testing.T) {
	t.Parallel()
	g, compressed := &limitedGzip{limit: 1000}, bytes.NewReader(zipped(t, 10<<20))
	require.NoError(t, g.Reset(compressed))
	_, err := io.Copy(io.Discard, g)
	require.ErrorContains(t, err, "exceeds the limit of 1000 bytes after decompression")
	require.Greater(t, int64(compressed.Len()), compressed.Size()/2, "unread bytes")

	require.NoError(t, g.Reset(bytes.NewReader(zipped(t, 1000))))
	_, err = io.Copy(io.Discard, g)
	require.NoError(t, err)
}
