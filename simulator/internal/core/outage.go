package core

import (
	"bytes"
	"io"
	"net/http"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/wire"
)

// A destination on one of these streets fails, so that good and bad orders can be mixed.
const (
	UndeliverableStreet = "Undeliverable Street"
	unratableStreet     = "Unratable Street"
)

// RatingFailure reports whether a request for rates fails, and whether as [Outage] or as [Unrated].
func (c *Carrier) RatingFailure(request []byte) (_ Failure, fails bool) {
	drawn := c.Injector.DrawOutage()
	if drawn == fault.UpstreamOutage {
		return Outage, true
	}
	return Unrated, drawn != "" || bytes.Contains(request, []byte(unratableStreet))
}

// Rating applies [Carrier.RatingFailure] to a handler of rate requests.
func (c *Carrier) Rating(failures Failures, rates http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(http.MaxBytesReader(w, r.Body, wire.MaxBody)) // The handler refuses a truncated body.
		if failure, fails := c.RatingFailure(body); fails {
			failures.respond(w, r, failure)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		rates(w, r)
	}
}
