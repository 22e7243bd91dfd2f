// Package wire holds the stateless HTTP, JSON and field helpers that the dialects share.
package wire

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"strings"
)

// MaxBody limits a request body. A typical order is 1 KiB.
const MaxBody = 256 << 10

// Object is a JSON object.
type Object = map[string]any

// Routes maps [http.ServeMux] patterns to handlers.
type Routes map[string]http.HandlerFunc

// Require returns the routes with an access check. Requests that fail it go to denied.
func (routes Routes) Require(allowed func(*http.Request) bool, denied http.HandlerFunc) Routes {
	guarded := Routes{}
	for pattern, next := range routes {
		guarded[pattern] = func(w http.ResponseWriter, r *http.Request) {
			if allowed(r) {
				next(w, r)
			} else {
				denied(w, r)
			}
		}
	}
	return guarded
}

// Register adds the routes to mux.
func (routes Routes) Register(mux *http.ServeMux) {
	for pattern, handler := range routes {
		mux.Handle(pattern, handler)
	}
}

// Bearer returns the request's bearer token.
func Bearer(r *http.Request) string {
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return token
}

// ReadJSON decodes the body and returns its bytes. It rejects unknown fields and other media types.
func ReadJSON(w http.ResponseWriter, r *http.Request, into any) ([]byte, error) {
	if !IsJSON(r) {
		return nil, errors.New("the media type must be application/json")
	}
	value, err := ReadValue(w, r)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(value, into, json.RejectUnknownMembers(true)); err != nil {
		return nil, err
	}
	return value, nil
}

// IsJSON reports whether the request's media type is application/json.
func IsJSON(r *http.Request) bool {
	media, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && media == "application/json"
}

// ReadValue reads the body as any JSON value.
func ReadValue(w http.ResponseWriter, r *http.Request) (jsontext.Value, error) {
	var value jsontext.Value
	err := json.UnmarshalRead(http.MaxBytesReader(w, r.Body, MaxBody), &value)
	return value, err
}

// Encode marshals one of the simulator's own types. It panics on an error, which would be a bug.
func Encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("simulator: encoding %T: %v", v, err))
	}
	return b
}

// Reply writes a JSON response.
func Reply(w http.ResponseWriter, status int, v any) {
	body := Encode(v)
	WriteRaw(w, status, len(body), body)
}

// WriteRaw writes a JSON response with the given Content-Length, which may exceed the body's.
func WriteRaw(w http.ResponseWriter, status, length int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(length))
	w.WriteHeader(status)
	_, _ = w.Write(body) // The client may have disconnected.
}

// Error writes an error in the format of the reference protocol.
func Error(w http.ResponseWriter, status int, code, message string) {
	Reply(w, status, struct {
		Code    string `json:"code"`
		Message string `json:"message"`
	}{code, message})
}

// URL returns the absolute URL of path on the host and in the environment that the client called.
func URL(r *http.Request, path string) string {
	scheme := "http"
	if r.TLS != nil {
		scheme = "https"
	}
	if InSandbox(r) {
		path = sandboxPrefix + path
	}
	return scheme + "://" + r.Host + path
}
