package httpapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"os"
	"strings"
	"time"

	"waybill/internal/order"
	"waybill/internal/problem"
	"waybill/internal/strictjson"
)

// readChange reads, decodes and validates the body of an operator's request.
func (a *api) readChange(w http.ResponseWriter, r *request, into strictjson.Validator) error {
	body, err := a.readJSON(w, r, order.MaxBody)
	if err != nil {
		return err
	}
	return strictjson.Unmarshal(body, into)
}

// readJSON checks the media type and reads the body.
func (a *api) readJSON(w http.ResponseWriter, r *request, limit int64) ([]byte, error) {
	if err := checkMediaType(r.Header); err != nil {
		return nil, err
	}
	return a.readBody(w, r, limit)
}

// checkMediaType refuses bodies in another form than plain JSON in UTF-8: a compressed or recoded
// body would be another request under the same fingerprint, or the same under another.
func checkMediaType(h http.Header) error {
	mediaType, params, err := mime.ParseMediaType(h.Get("Content-Type"))
	charset, hasCharset := params["charset"]
	switch {
	case err != nil, mediaType != "application/json", len(h.Values("Content-Type")) > 1:
		return problem.Refuse(problem.UnsupportedMediaType, "Send Content-Type: application/json.")
	case hasCharset && !strings.EqualFold(charset, "utf-8") && !strings.EqualFold(charset, "utf8"):
		return problem.Refuse(problem.UnsupportedMediaType, "Send the body in UTF-8.")
	}
	for _, encoding := range h.Values("Content-Encoding") {
		if !strings.EqualFold(strings.TrimSpace(encoding), "identity") {
			return problem.Refuse(problem.UnsupportedMediaType, "Send the body uncompressed, without Content-Encoding.")
		}
	}
	return nil
}

// readBody reads the whole body, within limits of size and time. It drops a byte order mark.
func (a *api) readBody(w http.ResponseWriter, r *request, limit int64) ([]byte, error) {
	control := http.NewResponseController(w)
	if err := control.SetReadDeadline(a.now().Add(a.bodyTimeout)); err != nil {
		return nil, fmt.Errorf("setting the body's deadline: %w", err)
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, problem.Refuse(problem.BodyTooLarge, fmt.Sprintf("The body exceeds the limit of %d bytes.", limit))
	case errors.Is(err, os.ErrDeadlineExceeded):
		// What is left of the body is not waited for.
		w.Header().Set("Connection", "close")
		return nil, problem.Refuse(problem.RequestTimeout, fmt.Sprintf("The body must arrive within %s.", a.bodyTimeout))
	case err != nil:
		w.Header().Set("Connection", "close")
		// A body that was cut off says nothing about the one that was meant.
		return nil, problem.Refuse(problem.RequestTimeout, "The body is incomplete. Retry the request.").Because(err)
	}
	// The deadline was the body's: a request that waits for its label has longer.
	if err := control.SetReadDeadline(time.Time{}); err != nil {
		return nil, fmt.Errorf("lifting the body's deadline: %w", err)
	}
	return bytes.TrimPrefix(body, []byte("\uFEFF")), nil
}

// value returns *p, or the zero value if p is nil.
func value[T any](p *T) T { return *cmp.Or(p, new(T)) }
