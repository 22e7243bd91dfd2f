package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/internal/loop"
)

// packerPatience is how long one order may take, with all its retries and its download.
const packerPatience = 5 * time.Minute

// packerOrder has the order's number in its address, by which the carrier stand-in recognises the order's requests.
const packerOrder = `{"order_id": %d, "parcel_no": 1, "carrier": "sim", "service": %q, "priority": %q, "weight_g": 1500,
	"dimensions_mm": {"length": 300, "width": 200, "height": 120},
	"ship_to": {"name": "Ada Byron", "street1": "1 Mill Lane", "street2": "Packer %[1]d", "city": "Boise", "state": "ID",
		"postal_code": "83702", "country": "US", "phone": "2085550100", "email": "ada@example.com"}}`

// packers act as packing stations do by the manual: each sends an order, waits for its label and downloads the document.
type packers struct {
	stack    *stack
	client   *http.Client
	key      string
	priority string
}

// parcel is the history of one packer's order.
type parcel struct {
	order                     int64
	due, labelled, downloaded time.Time
	retries                   int
	requests                  []carrierRequest // oldest first
}

// packers creates a caller of its own, which has no webhook.
func (s *stack) packers(priority string) (*packers, error) {
	key, err := s.createKey("packing")
	// The API closes a connection after two idle minutes, so the client gives it up sooner.
	transport := &http.Transport{MaxIdleConnsPerHost: 2000, IdleConnTimeout: 90 * time.Second}
	return &packers{stack: s, client: &http.Client{Transport: transport}, key: key, priority: priority}, err
}

// paced returns when orders are due at a constant rate. Each is at a random point of its interval, because orders
// on a fixed grid could stay in step with a timer of the service.
func paced(perSecond float64, duration time.Duration) []time.Duration {
	interval := time.Duration(float64(time.Second) / perSecond)
	schedule := make([]time.Duration, max(1, duration/interval))
	for i := range schedule {
		schedule[i] = time.Duration(i)*interval + rand.N(interval) //nolint:gosec // G404: not a secret.
	}
	return schedule
}

// pack sends one order at each time of the schedule, whether or not earlier ones have finished. It returns once every
// document is downloaded.
func (p *packers) pack(schedule []time.Duration) ([]parcel, error) {
	parcels := make([]parcel, len(schedule))
	packing, ctx := errgroup.WithContext(p.stack.run.ctx)
	began := time.Now()
	for i, offset := range schedule {
		if loop.Sleep(ctx, offset-time.Since(began)) != nil {
			break
		}
		parcels[i] = parcel{order: p.stack.orders.Add(1), due: began.Add(offset)}
		packing.Go(func() error { return p.packOne(ctx, &parcels[i]) })
	}
	if err := cmp.Or(packing.Wait(), p.stack.run.ctx.Err()); err != nil {
		return nil, err
	}
	return parcels, p.stack.addCarrierRequests(parcels)
}

func (p *packers) packOne(ctx context.Context, parcel *parcel) error {
	ctx, cancel := context.WithTimeout(ctx, packerPatience)
	defer cancel()
	order := fmt.Appendf(nil, packerOrder, parcel.order, cmp.Or(p.stack.run.workload.service, "ground"), p.priority)
	response, err := p.await(ctx, parcel, http.MethodPost, "/v1/labels", order)
	if err != nil {
		return fmt.Errorf("waiting for the label of order %d: %w", parcel.order, err)
	}
	parcel.labelled = time.Now()
	var label struct {
		Document string `json:"document"`
	}
	if err := json.Unmarshal(response, &label); err != nil {
		return fmt.Errorf("reading the label of order %d: %w", parcel.order, err)
	}
	document, err := p.await(ctx, parcel, http.MethodGet, label.Document, nil)
	if err != nil {
		return fmt.Errorf("downloading the document of order %d: %w", parcel.order, err)
	}
	parcel.downloaded = time.Now()
	if !bytes.HasPrefix(document, []byte("%PDF")) || !bytes.HasSuffix(document, []byte("%%EOF\n")) {
		return fmt.Errorf("the document of order %d is not a complete PDF: it has %d bytes and starts with %.40q", parcel.order, len(document), document)
	}
	return nil
}

// await repeats a request until it returns its result. It asks the API to wait, and obeys Retry-After.
func (p *packers) await(ctx context.Context, parcel *parcel, method, path string, body []byte) ([]byte, error) {
	for ; ; parcel.retries++ {
		req, err := http.NewRequestWithContext(ctx, method, p.stack.api.URL+path, bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		req.Header.Set("Authorization", "Bearer "+p.key)
		req.Header.Set("Prefer", "wait=30")
		if body != nil {
			req.Header.Set("Content-Type", "application/json")
			req.Header.Set("Idempotency-Key", fmt.Sprintf("label:%d:1:v1", parcel.order))
		}
		resp, err := p.client.Do(req)
		if err != nil {
			return nil, err
		}
		response := bytes.NewBuffer(make([]byte, 0, max(resp.ContentLength, 0)+bytes.MinRead))
		_, err = io.Copy(response, resp.Body)
		if err := cmp.Or(err, resp.Body.Close()); err != nil {
			return nil, err
		}
		seconds, noRetry := strconv.Atoi(resp.Header.Get("Retry-After"))
		switch {
		case resp.StatusCode == http.StatusOK, resp.StatusCode == http.StatusCreated:
			return response.Bytes(), nil
		case resp.StatusCode != http.StatusAccepted && noRetry != nil:
			return nil, fmt.Errorf("the API responded %s: %.300s", resp.Status, response)
		}
		if err := loop.Sleep(ctx, time.Duration(seconds)*time.Second); err != nil {
			return nil, err
		}
	}
}
