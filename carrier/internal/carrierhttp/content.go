package carrierhttp

import (
	"bytes"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"strings"

	"waybill/carrier"
)

// DoJSON is [Client.Do] with a JSON body, or with none if body is nil. Purchases use [Client.SendOnce].
func (c *Client) DoJSON(req *http.Request, body any) (Answer, error) {
	if body != nil {
		content, err := json.Marshal(body)
		if err != nil {
			return Answer{}, errors.New("the request contains text that is not UTF-8")
		}
		req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(content)), int64(len(content))
		req.Header.Set("Content-Type", JSON)
	}
	return c.Do(req)
}

// Object is a JSON object for the deeply nested, mostly optional parts of a request. It is encoded
// with sorted keys, and without zero values, empty lists and empty objects.
type Object map[string]any

// MarshalJSON implements [json.Marshaler].
func (o Object) MarshalJSON() ([]byte, error) {
	fields := map[string]any(maps.Clone(o))
	maps.DeleteFunc(fields, func(_ string, v any) bool { return isEmpty(v) })
	return json.Marshal(fields, json.Deterministic(true))
}

// IsZero reports whether the object would be encoded as {}.
func (o Object) IsZero() bool {
	for _, v := range o {
		if !isEmpty(v) {
			return false
		}
	}
	return true
}

func isEmpty(v any) bool {
	if o, ok := v.(Object); ok {
		return o.IsZero()
	}
	value := reflect.ValueOf(v)
	return v == nil || value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0
}

// Trimmed returns the address without the spaces around its fields.
func Trimmed(a carrier.Address) carrier.Address {
	for _, part := range []*string{
		&a.Name, &a.Company, &a.Street1, &a.Street2, &a.City, &a.State, &a.PostalCode, &a.Country, &a.Phone, &a.Email,
	} {
		*part = strings.TrimSpace(*part)
	}
	return a
}

// maxKey is the longest idempotency key that carriers accept in a header.
const maxKey = 255

// HeaderKey returns the carrier key, or its hash if it is too long. The empty caller in "carrier::"
// keeps a hash distinct from every real key.
func HeaderKey(carrierKey string) string {
	if len(carrierKey) <= maxKey {
		return carrierKey
	}
	return fmt.Sprintf("carrier::sha256:%x", sha256.Sum256([]byte(carrierKey)))
}
