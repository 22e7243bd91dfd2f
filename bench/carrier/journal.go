package main

import (
	"bytes"
	"encoding/json/v2"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/valyala/fasthttp"
)

// packerMark starts the second address line of a packer's order, and is followed by the order's number.
// The address is the only part of an order that every adapter passes on unchanged.
const packerMark = `"Packer `

var packerOrder = regexp.MustCompile(`^` + packerMark + `(\d+)"`)

// request is one request that the carrier served for a packer's order.
type request struct {
	Arrived, Answered time.Time

	// Purchase is true for the request that bought the label.
	Purchase bool
}

// journal counts the labels that were sold, and records the requests for packers' orders.
type journal struct {
	mu        sync.Mutex
	sold      map[uint64]bool
	requests  map[int64][]request // by order number
	shipments map[string]int64    // the order number of each EasyPost reference
}

func newJournal() *journal {
	return &journal{sold: map[uint64]bool{}, requests: map[int64][]request{}, shipments: map[string]int64{}}
}

// sell records a sale, and reports whether it is new. A purchase that is repeated with the same key has the same id.
func (j *journal) sell(id uint64) (sold bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	sold, j.sold[id] = !j.sold[id], true
	return sold
}

func (j *journal) hasSold(id uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.sold[id]
}

// record notes a request that has just been served, if it belongs to a packer's order. Only EasyPost's first request
// contains the address, so its later ones are recognised by the shipment's reference.
func (j *journal) record(ctx *fasthttp.RequestCtx, reference string, purchase bool) {
	order, marked := orderIn(ctx.PostBody())
	j.mu.Lock()
	defer j.mu.Unlock()
	if !marked {
		order, marked = j.shipments[reference]
	} else if reference != "" {
		j.shipments[reference] = order
	}
	if marked {
		j.requests[order] = append(j.requests[order], request{Arrived: ctx.Time(), Answered: time.Now(), Purchase: purchase})
	}
}

func orderIn(body []byte) (order int64, marked bool) {
	start := bytes.Index(body, []byte(packerMark))
	if start < 0 {
		return 0, false
	}
	match := packerOrder.FindSubmatch(body[start:])
	if match == nil {
		return 0, false
	}
	order, err := strconv.ParseInt(string(match[1]), 10, 64)
	return order, err == nil
}

// reportSales responds with the number of labels sold so far.
func (j *journal) reportSales(ctx *fasthttp.RequestCtx) {
	j.mu.Lock()
	defer j.mu.Unlock()
	ctx.SetBodyString(strconv.Itoa(len(j.sold)))
}

// reportParcels responds with the USPS tracking numbers of the labels sold so far.
func (j *journal) reportParcels(ctx *fasthttp.RequestCtx) {
	j.mu.Lock()
	ids := slices.Collect(maps.Keys(j.sold))
	j.mu.Unlock()
	numbers := make([]string, len(ids))
	for i, id := range ids {
		numbers[i] = uspsNumber(id)
	}
	_ = json.MarshalWrite(ctx, numbers) // It writes to memory.
}

// reportRequests responds with the requests that were recorded since the previous report.
func (j *journal) reportRequests(ctx *fasthttp.RequestCtx) {
	j.mu.Lock()
	defer j.mu.Unlock()
	_ = json.MarshalWrite(ctx, j.requests) // It writes to memory.
	clear(j.requests)
}
