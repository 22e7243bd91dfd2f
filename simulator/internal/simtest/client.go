package simtest

import (
	"encoding/json/v2"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Request builds a request. Headers are given as pairs of name and value.
func (s *Server) Request(t *testing.T, method, path, body string, header ...string) *http.Request {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, strings.NewReader(body))
	require.NoError(t, err)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	return req
}

// Send returns status 0 if the response is missing or incomplete, and nil fields if it is not JSON.
func (s *Server) Send(t *testing.T, req *http.Request) (int, http.Header, map[string]any) {
	t.Helper()
	req.GetBody = nil // Otherwise net/http retries a POST that has an idempotency key.
	resp, err := s.client.Do(req)
	if err != nil {
		return 0, nil, nil
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, nil, nil
	}
	var fields map[string]any
	if json.Unmarshal(raw, &fields) != nil {
		return resp.StatusCode, resp.Header, nil
	}
	return resp.StatusCode, resp.Header, fields
}

// Do builds a request and passes it to Send.
func (s *Server) Do(t *testing.T, method, path, body string, header ...string) (int, http.Header, map[string]any) {
	t.Helper()
	return s.Send(t, s.Request(t, method, path, body, header...))
}

// CallRaw sends a request without a media type, and requires a complete response.
func (s *Server) CallRaw(t *testing.T, method, path, body string, header ...string) (int, []byte) {
	t.Helper()
	req := s.Request(t, method, path, body, header...)
	req.Header.Del("Content-Type")
	resp, err := s.client.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, raw
}

// Call is CallRaw for a response that must be JSON or empty.
func (s *Server) Call(t *testing.T, method, path, body string, header ...string) (int, map[string]any) {
	t.Helper()
	status, raw := s.CallRaw(t, method, path, body, header...)
	var fields map[string]any
	if len(raw) > 0 {
		require.NoError(t, json.Unmarshal(raw, &fields), "%s", raw)
	}
	return status, fields
}

// Address is a valid address in the reference protocol.
const Address = `{"name": "N", "street1": "S", "city": "C", "postal_code": "P", "country": "US"}`

// Order returns a valid order in the reference protocol.
func Order(reference string) string {
	return `{"reference": "` + reference + `", "service": "ground", "weight_g": 1450, "label_format": "zpl",
		"ship_from": ` + Address + `, "ship_to": ` + Address + `}`
}

// Buy buys a label through the reference protocol.
func (s *Server) Buy(t *testing.T, reference string, header ...string) (int, map[string]any) {
	t.Helper()
	return s.Call(t, "POST", "/labels", Order(reference), header...)
}

// At follows field names and indexes into decoded JSON. It returns nil if the path does not exist.
func At(v any, path ...any) any {
	for _, step := range path {
		switch step := step.(type) {
		case string:
			object, _ := v.(map[string]any)
			v = object[step]
		case int:
			list, _ := v.([]any)
			if step >= len(list) {
				return nil
			}
			v = list[step]
		}
	}
	return v
}
