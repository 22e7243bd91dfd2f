package main

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"time"

	"github.com/valyala/fasthttp"
)

// sellUSPS returns a label with its document. USPS may charge again for a repeated key, so every request is a new sale.
func (c *carrier) sellUSPS(ctx *fasthttp.RequestCtx) {
	id := c.uspsID(ctx)
	for !c.journal.sell(id) {
		id = rand.Uint64()
	}
	defer c.journal.record(ctx, "", true)
	c.writeUSPSLabel(ctx, id)
}

// reprintUSPS returns the first label that was sold with the request's key. A worker asks for it after a takeover.
func (c *carrier) reprintUSPS(ctx *fasthttp.RequestCtx) {
	if id := c.uspsID(ctx); c.journal.hasSold(id) {
		c.writeUSPSLabel(ctx, id)
		return
	}
	ctx.SetStatusCode(fasthttp.StatusBadRequest)
	ctx.SetBodyString(`{"error":{"code":"400","message":"Bad Request","errors":[{"code":"160412","detail":"Unknown idempotency key"}]}}`)
}

func (c *carrier) uspsID(ctx *fasthttp.RequestCtx) uint64 {
	return maphash.Bytes(c.seed, ctx.Request.Header.Peek("X-Idempotency-Key"))
}

func uspsNumber(id uint64) string { return fmt.Sprintf("92%020d", id) }

func (c *carrier) writeUSPSLabel(ctx *fasthttp.RequestCtx, id uint64) {
	fmt.Fprintf(ctx, `{"trackingNumber":%q,"postage":7.95,"extraServices":[],"fees":[],"zone":"04","labelImage":"`, uspsNumber(id))
	ctx.Response.AppendBody(c.encoded)
	ctx.Response.AppendBodyString(`"}`)
}

// manifestUSPS returns a SCAN form with every parcel of the request.
func (c *carrier) manifestUSPS(ctx *fasthttp.RequestCtx) {
	var form struct {
		Shipment struct {
			Numbers jsontext.Value `json:"trackingNumbers"`
		} `json:"shipment"`
	}
	if err := json.Unmarshal(ctx.PostBody(), &form); err != nil {
		ctx.Error(`{}`, fasthttp.StatusBadRequest)
		return
	}
	fmt.Fprintf(ctx, `{"manifestNumber":"%d","trackingNumbers":%s,"SCANFormImage":%q}`, ctx.ID(), []byte(form.Shipment.Numbers), c.encoded)
}

// trackUSPS returns eight events for every parcel, newest first: one every six hours from the start of its mailing date.
// The benchmark has stored the first seven, with the same times and codes. While scans are paused, it returns only the label's creation.
func (c *carrier) trackUSPS(ctx *fasthttp.RequestCtx) {
	var parcels []struct {
		Number      string `json:"trackingNumber"`
		MailingDate string `json:"mailingDate"`
	}
	if err := json.Unmarshal(ctx.PostBody(), &parcels); err != nil || len(parcels) == 0 {
		ctx.Error(`{}`, fasthttp.StatusBadRequest)
		return
	}
	separator, newest := "[", 7
	if c.scansPaused.Load() {
		newest = 0
	}
	for _, p := range parcels {
		mailed, _ := time.Parse(time.DateOnly, p.MailingDate) // Without a date the events do not match, and the benchmark fails.
		fmt.Fprintf(ctx, `%s{"trackingNumber":%q,"statusCategory":"In Transit","trackingEvents":[`, separator, p.Number)
		for n := newest; n >= 0; n-- {
			code, text, end := "10", "Arrived at USPS Regional Facility", ","
			if n == 0 {
				code, text, end = "GX", "Shipping Label Created, USPS Awaiting Item", "]}"
			}
			at := mailed.Add(time.Duration(n) * 6 * time.Hour)
			fmt.Fprintf(ctx, `{"eventType":%q,"eventCode":%q,"eventTimestamp":%q,"GMTTimestamp":%q,"GMTOffset":"+00:00",`+
				`"eventCity":"SALT LAKE CITY","eventState":"UT","eventZIPCode":"84199"}%s`,
				text, code, at.Format("2006-01-02T15:04:05"), at.Format(time.RFC3339), end)
		}
		separator = ","
	}
	ctx.Response.AppendBodyString("]")
}
