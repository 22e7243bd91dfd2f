package load

import (
	"cmp"
	"strconv"
	"time"
)

// request is a buffer in which one request after the other is written.
type request struct {
	service    string
	head, body []byte
}

// of writes the order of a number, as its caller sends it: the same on every repeat.
func (r *request) of(apiKey string, order int64, wait time.Duration) []byte {
	b := append(r.body[:0], `{"order_id": `...)
	b = strconv.AppendInt(b, order, 10)
	b = append(b, `, "parcel_no": 1, "carrier": "sim", "service": "`...)
	b = append(b, cmp.Or(r.service, "ground")...)
	b = append(b, `", "weight_g": `...)
	b = strconv.AppendInt(b, 500+order%30*1000, 10) // Their prices differ.
	b = append(b, `, "dimensions_mm": {"length": 300, "width": 200, "height": 120},`+
		` "ship_to": {"name": "Ada Byron", "street1": "`...)
	b = strconv.AppendInt(b, 1+order%9999, 10)
	r.body = append(b, ` Mill Lane", "street2": "Apt 4", "city": "Boise", "state": "ID", "postal_code": "83702",`+
		` "country": "US", "phone": "2085550100", "email": "ada@example.com"}}`...)

	h := append(r.head[:0], "POST /v1/labels HTTP/1.1\r\nHost: api\r\nAuthorization: Bearer "...)
	h = append(h, apiKey...)
	h = append(h, "\r\nIdempotency-Key: label:"...)
	h = strconv.AppendInt(h, order, 10)
	h = append(h, ":1:v1"...)
	if wait > 0 {
		h = append(h, "\r\nPrefer: wait="...)
		h = strconv.AppendInt(h, int64(wait/time.Second), 10)
	}
	h = append(h, "\r\nContent-Type: application/json\r\nContent-Length: "...)
	h = strconv.AppendInt(h, int64(len(r.body)), 10)
	h = append(h, "\r\n\r\n"...)
	r.head = append(h, r.body...)
	return r.head
}
