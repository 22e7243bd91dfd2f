package grpcapi

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"net/http"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect/v2"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"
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

// A stream of 4 MiB can expand to 4 GiB. Its checksum is wrong here, which only a reader that reached the end would notice.
func TestDecompressionStopsAtTheLimit(t *testing.T) {
	t.Parallel()
	const limit, procedure = 20_000, "/test.Service/Method"
	methods := connect.NewServer()
	methods.Register(connect.Method{
		Spec:    connect.Spec{Procedure: procedure},
		Handler: unaryHandler(func(context.Context, *payload) (*emptypb.Empty, error) { return new(emptypb.Empty), nil }),
	})
	post := func(body []byte) int {
		req, res := httptest.NewRequestWithContext(t.Context(), http.MethodPost, procedure, bytes.NewReader(body)), httptest.NewRecorder()
		req.Header = http.Header{"Content-Type": {"application/proto"}, "Content-Encoding": {"gzip"}}
		mount(methods, limit, withCodecs()).ServeHTTP(res, req)
		return res.Code
	}
	damaged := func(size int) []byte {
		body := zipped(t, size)
		require.Less(t, len(body), limit)
		body[len(body)-8]++
		return body
	}
	require.Equal(t, http.StatusOK, post(zipped(t, limit)))
	require.Equal(t, http.StatusBadRequest, post(damaged(limit)))
	require.Equal(t, http.StatusTooManyRequests, post(zipped(t, limit+1)))
	require.Equal(t, http.StatusTooManyRequests, post(damaged(1<<20)))
}
