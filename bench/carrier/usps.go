package main

import (
	"fmt"
	"hash/maphash"

	"github.com/valyala/fasthttp"
)

// sellUSPS returns a label with its document, and the same tracking number for the same key.
func (c *carrier) sellUSPS(ctx *fasthttp.RequestCtx) {
	fmt.Fprintf(ctx, `{"trackingNumber":"92%020d","postage":7.95,"extraServices":[],"fees":[],"zone":"04","labelImage":"`,
		maphash.Bytes(c.seed, ctx.Request.Header.Peek("X-Idempotency-Key")))
	ctx.Response.AppendBody(c.encoded)
	ctx.Response.AppendBodyString(`"}`)
}
