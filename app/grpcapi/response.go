package grpcapi

import (
	"net/http"
	"strings"
)

// response collects the response to a unary call, so that an error can be sent as a single HEADERS frame.
//
// gRPC calls that form Trailers-Only. Connect sends headers and then trailers instead, and a gRPC client never
// retries a call once it has received headers.
type response struct {
	header http.Header
	status int
	body   []byte
}

func (r *response) Header() http.Header { return r.header }

func (r *response) WriteHeader(status int) { r.status = status }

func (r *response) Write(b []byte) (int, error) {
	r.body = append(r.body, b...)
	return len(b), nil
}

// send writes the response to w, whose header it shares.
func (r *response) send(w http.ResponseWriter) {
	if len(r.body) == 0 {
		r.header.Del("Trailer")
		for key, values := range r.header {
			if name, isTrailer := strings.CutPrefix(key, http.TrailerPrefix); isTrailer {
				delete(r.header, key)
				r.header[name] = values
			}
		}
	}
	w.WriteHeader(max(r.status, http.StatusOK))
	_, _ = w.Write(r.body) // A client that has left repeats its call.
}
