package e2e

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"waybill/simulator"
	"waybill/test/testfile"
)

const (
	batchMethod  = "/waybill.v1.LabelService/BatchCreateLabels"
	singleMethod = "/waybill.v1.LabelService/CreateLabel"
)

// flood is a request that is cheap to send and expensive to decode, and how many copies of it are sent at once.
type flood struct {
	copies      int
	path        string
	contentType string
	gzip        bool
	body        func() string
}

// Each request has a few kilobytes, and a list of more than a million elements.
func TestLongListsDoNotExhaustMemory(t *testing.T) {
	t.Parallel()
	flood{16, batchMethod, "application/grpc", true, func() string { return protoBatch(1, emptyReferences(1_390_000)) }}.run(t, 256)
}

// The floods run one at a time. Each can use every core, and together they would miss the API's time limit for uploads.
//
//nolint:paralleltest // See above.
func TestNoRequestsExhaustMemory(t *testing.T) {
	t.Parallel()
	const grpc, web, proto, json = "application/grpc", "application/grpc-web", "application/proto", "application/json"
	references := func() string { return protoBatch(1, emptyReferences(1_390_000)) }
	pieces := func(n int) string { return strings.Repeat(field(20, ""), n) }
	jsonList := func(name, element string, n int) string {
		return `{"` + name + `":[` + strings.Repeat(element+",", n-1) + element + `]}`
	}
	jsonBatch := func(keyField string, n int, order string) string {
		return `{"orders":[` + strings.TrimSuffix(numbered(n, func(i int) string {
			return fmt.Sprintf(`{%q:"label:%d","order":%s},`, keyField, i, order)
		}), ",") + `]}`
	}
	jsonMap := func(n int) string {
		return `{"metadata":{` + numbered(n, func(i int) string { return fmt.Sprintf(`"%x":"",`, i) }) + `"z":""}}`
	}
	for name, f := range map[string]flood{
		"ManyRequests": {128, batchMethod, grpc, true, references},
		"Uncompressed": {64, batchMethod, grpc, false, references},
		"GRPCWeb":      {16, batchMethod, web, true, references},
		"Connect":      {16, batchMethod, proto, true, references},
		"MapEntries": {16, batchMethod, grpc, true, func() string {
			return protoBatch(1, numbered(260_000, func(i int) string { return field(32, field(1, fmt.Sprintf("%x", i))) }))
		}},
		"Messages":         {16, batchMethod, grpc, true, func() string { return protoBatch(1, field(31, strings.Repeat(field(5, ""), 260_000))) }},
		"MessagesInOrders": {16, batchMethod, grpc, true, func() string { return protoBatch(13, pieces(20_000)) }},
		"UnknownFields":    {16, batchMethod, grpc, true, func() string { return protoBatch(1, strings.Repeat(field(99, ""), 1_390_000)) }},
		"LongString":       {64, batchMethod, grpc, true, func() string { return protoBatch(1, field(3, strings.Repeat("\x01", 4_190_000))) }},
		"LongStrings":      {16, batchMethod, grpc, true, func() string { return protoBatch(400, field(3, strings.Repeat("\x01", 10_000))) }},
		"BeyondTheLimit":   {64, batchMethod, grpc, true, func() string { return protoBatch(1, field(3, strings.Repeat("x", 64<<20))) }},
		"SingleOrders":     {1000, singleMethod, grpc, true, func() string { return field(1, "label:1") + field(2, pieces(4000)) }},
		"JSONList":         {16, batchMethod, json, true, func() string { return jsonBatch("request_id", 1, jsonList("references", `""`, 1_390_000)) }},
		"JSONWrongType":    {16, batchMethod, json, true, func() string { return jsonBatch("request_id", 1, jsonList("pieces", `1`, 2_000_000)) }},
		"JSONMap":          {16, batchMethod, json, true, func() string { return jsonBatch("request_id", 1, jsonMap(380_000)) }},
		"Health":           {1000, "/grpc.health.v1.Health/Check", grpc, true, func() string { return field(1, strings.Repeat("x", 3<<20)) }},
		"Reflection": {1000, "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", grpc, true, func() string {
			return field(3, strings.Repeat("x", 4000))
		}},
		"HTTPList":         {64, "/v1/labels/batch", json, false, func() string { return jsonBatch("idempotency_key", 1, jsonList("references", `""`, 1_390_000)) }},
		"HTTPLists":        {16, "/v1/labels/batch", json, false, func() string { return jsonBatch("idempotency_key", 64, jsonList("references", `""`, 21_000)) }},
		"HTTPObjects":      {16, "/v1/labels/batch", json, false, func() string { return jsonBatch("idempotency_key", 64, jsonList("pieces", `{}`, 21_000)) }},
		"HTTPMaps":         {16, "/v1/labels/batch", json, false, func() string { return jsonBatch("idempotency_key", 64, jsonMap(6500)) }},
		"HTTPSingleOrders": {300, "/v1/labels", json, false, func() string { return jsonList("pieces", `{}`, 21_000) }},
	} {
		t.Run(name, func(t *testing.T) {
			f.run(t, 320) // The highest peaks are near 240 MB, and vary with the timing of garbage collection.
		})
	}
}

// run sends the flood to a new API, and checks the API's peak memory and that it still accepts an order.
func (f flood) run(t *testing.T, maxPeakMB int) {
	t.Helper()
	if raceEnabled {
		t.Skip("the race detector multiplies a program's memory")
	}
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{env: []string{"WAYBILL_GRPC_ADDR=127.0.0.1:0", "WAYBILL_CALLER_RATE=100000"}})
	api := s.startAPI()
	url, transport := api.URL, new(http.Transport)
	defer transport.CloseIdleConnections()
	if !strings.HasPrefix(f.path, "/v1/") {
		url = "http://" + api.GRPCAddr
		transport.Protocols, transport.MaxConnsPerHost = new(http.Protocols), 4
		transport.Protocols.SetUnencryptedHTTP2(true)
	}
	// The API has then cached the key, and refuses no request while it looks the key up.
	require.NoError(t, s.submitAll(1, 2))
	body, header := f.encode(t)
	header.Set("Authorization", "Bearer "+s.key)

	var mu sync.Mutex
	var senders sync.WaitGroup
	outcomes := map[string]int{}
	for range f.copies {
		senders.Go(func() {
			outcome, err := exchange(t.Context(), transport, url+f.path, header, body)
			if err != nil {
				outcome = "no response" // On a busy machine, an upload can exceed its time limit.
			}
			mu.Lock()
			defer mu.Unlock()
			outcomes[outcome]++
		})
	}
	senders.Wait()
	peak := peakMB(t, api)
	t.Logf("%d requests of %d bytes: peak %d MB, responses %v", f.copies, len(body), peak, outcomes)
	// These are the responses to a request that was examined: success, INVALID_ARGUMENT and RESOURCE_EXHAUSTED.
	require.Positive(t, outcomes["200/"]+outcomes["200/0"]+outcomes["400/"]+outcomes["200/3"]+outcomes["200/8"])
	require.Less(t, peak, maxPeakMB)
	require.NoError(t, s.submitAll(2, 3))
}

func (f flood) encode(t *testing.T) ([]byte, http.Header) {
	t.Helper()
	body, header := []byte(f.body()), http.Header{"Content-Type": {f.contentType}, "Idempotency-Key": {"label:flood"}}
	framed := strings.HasPrefix(f.contentType, "application/grpc")
	var flags byte
	if f.gzip {
		var compressed bytes.Buffer
		w, err := gzip.NewWriterLevel(&compressed, gzip.BestCompression)
		require.NoError(t, err)
		_, err = w.Write(body)
		require.NoError(t, err)
		require.NoError(t, w.Close())
		body, flags = compressed.Bytes(), 1
		header.Set(map[bool]string{true: "Grpc-Encoding", false: "Content-Encoding"}[framed], "gzip")
	}
	if framed {
		body = append(binary.BigEndian.AppendUint32([]byte{flags}, uint32(len(body))), body...)
	}
	return body, header
}

// exchange sends one request, and returns its HTTP status and any gRPC status.
func exchange(ctx context.Context, transport *http.Transport, url string, header http.Header, body []byte) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header = header.Clone()
	res, err := transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	_, err = io.Copy(io.Discard, res.Body)
	return fmt.Sprint(res.StatusCode, "/", res.Header.Get("Grpc-Status"), res.Trailer.Get("Grpc-Status")), err
}

// peakMB returns the most resident memory that a process has had.
func peakMB(t *testing.T, p *process) int {
	t.Helper()
	status := testfile.Read(t, fmt.Sprintf("/proc/%d/status", p.PID()))
	_, rest, _ := strings.Cut(status, "VmHWM:")
	var kiB int
	_, err := fmt.Sscan(rest, &kiB)
	require.NoError(t, err)
	return kiB * 1024 / 1e6
}

// field encodes a string or a nested message.
func field(number protowire.Number, content string) string {
	return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), content))
}

func emptyReferences(n int) string { return strings.Repeat(field(24, ""), n) }

// protoBatch encodes a BatchCreateLabelsRequest with n copies of an encoded order.
func protoBatch(n int, order string) string {
	return numbered(n, func(i int) string { return field(1, field(1, fmt.Sprint("label:", i))+field(2, order)) })
}

// numbered joins the parts 0 to n-1.
func numbered(n int, part func(int) string) string {
	var all strings.Builder
	for i := range n {
		all.WriteString(part(i))
	}
	return all.String()
}
