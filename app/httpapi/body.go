package httpapi

import (
	"bytes"
	"cmp"
	"mime"
	"net/http"
	"strings"

	"waybill/order"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

var flatDecoder = strictjson.NewDecoder()

// readChange reads, decodes and validates the body of an operator's request.
func (a *api) readChange(w http.ResponseWriter, r *request, into strictjson.Validator) error {
	return a.readChangeWith(flatDecoder, order.MaxBody, w, r, into)
}

// readChangeWith is for a body that has nested objects or needs a higher limit.
func (a *api) readChangeWith(decoder *strictjson.Decoder, limit int64, w http.ResponseWriter, r *request, into strictjson.Validator) error {
	body, err := a.readJSON(w, r, limit)
	if err != nil {
		return err
	}
	defer r.memory.Release()
	found, err := decoder.Decode(body, into)
	if err != nil {
		return err
	}
	into.Validate(&found)
	return found.Err()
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

// readBody reads the whole body, and drops a byte order mark. It sets r.memory.
func (a *api) readBody(w http.ResponseWriter, r *request, limit int64) (body []byte, err error) {
	body, r.memory, err = a.core.ReadBody(w, r.Request, limit, func(body []byte) int { return len(body) })
	return bytes.TrimPrefix(body, []byte("\uFEFF")), err
}

// value returns *p, or the zero value if p is nil.
func value[T any](p *T) T { return *cmp.Or(p, new(T)) }
