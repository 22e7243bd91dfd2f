// Package recording saves an adapter's calls and their HTTP exchanges without secrets or personal data,
// and replays them through the adapter without a network.
package recording

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"waybill/carrier"
	"waybill/internal/httptap"
)

// Op names a method of an adapter.
type Op string

// The methods.
const (
	Probe    Op = "probe"
	Rates    Op = "rates"
	Prepare  Op = "prepare"
	Buy      Op = "buy"
	Find     Op = "find"
	Search   Op = "search"
	Document Op = "document"
	Void     Op = "void"
	Track    Op = "track"
)

// Call is one call of an adapter. Each method uses only some of the fields.
type Call struct {
	Op         Op               `json:"op"`
	Shipment   carrier.Shipment `json:"shipment,omitzero"`
	Reference  string           `json:"reference,omitzero"`
	CarrierKey string           `json:"carrier_key,omitzero"`
	RemoteID   string           `json:"remote_id,omitzero"`
	Since      time.Time        `json:"since,omitzero"`
	LabelID    string           `json:"label_id,omitzero"`
	TrackingNo string           `json:"tracking_no,omitzero"`

	// AgeMS is the time from the purchase to a void.
	AgeMS int64 `json:"age_ms,omitzero"`
}

// Return holds what a call returned.
type Return struct {
	Err      error
	Rates    []carrier.Rate
	RemoteID string
	Result   carrier.Result // of a purchase, or of a refused preparation
	Labels   []carrier.Label
	Document carrier.Document
	Void     carrier.VoidResult
	Scans    []carrier.Scan

	// Status and RetryAfter are those of the call's last HTTP response, if it had one.
	Status     int
	RetryAfter time.Duration
}

// lookupTrial is a carrier that is blind by default but can be tried with lookups.
type lookupTrial interface{ WithLookup() carrier.Carrier }

// Perform makes the call. The error is [errors.ErrUnsupported] if the adapter lacks the method.
func (c Call) Perform(ctx context.Context, account carrier.Carrier) Return {
	var last atomic.Pointer[http.Response] // A request for a token may outlive the call.
	r := c.invoke(httptap.Observe(ctx, last.Store), account)
	if resp := last.Load(); resp != nil { //nolint:bodyclose // The adapter has closed it.
		seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 31) // A date counts as no header.
		r.Status, r.RetryAfter = resp.StatusCode, time.Duration(seconds)*time.Second
	}
	return r
}

func (c Call) invoke(ctx context.Context, account carrier.Carrier) Return {
	purchase := carrier.Purchase{CarrierKey: c.CarrierKey, RemoteID: c.RemoteID, Reference: c.Reference, Shipment: c.Shipment}
	query := carrier.Query{CarrierKey: c.CarrierKey, RemoteID: c.RemoteID, Reference: c.Reference, Shipment: c.Shipment, Since: c.Since}
	r := Return{Err: fmt.Errorf("%s: %w", c.Op, errors.ErrUnsupported)}
	switch c.Op {
	case Probe:
		if prober, ok := account.(carrier.Prober); ok {
			r.Err = prober.Probe(ctx)
		}
	case Rates:
		if rater, ok := account.(carrier.Rater); ok {
			r.Rates, r.Err = rater.Rates(ctx, c.Shipment)
		}
	case Prepare:
		if preparer, ok := account.(carrier.Preparer); ok {
			made := preparer.Prepare(ctx, purchase)
			r = Return{RemoteID: made.RemoteID, Result: made.Refusal}
		}
	case Buy:
		r = Return{Result: account.Buy(ctx, purchase)}
	case Find:
		if trial, ok := account.(lookupTrial); ok {
			account = trial.WithLookup()
		}
		r.Labels, r.Err = account.Find(ctx, query)
	case Search:
		if searcher, ok := account.(carrier.Searcher); ok {
			r.Labels, r.Err = searcher.Search(ctx, query)
		}
	case Document:
		if documents, ok := account.(carrier.Documents); ok {
			r.Document, r.Err = documents.Document(ctx, carrier.DocumentRequest{
				LabelID: c.LabelID, TrackingNo: c.TrackingNo, CarrierKey: c.CarrierKey, Format: c.Shipment.Format,
			})
		}
	case Void:
		age := time.Duration(c.AgeMS) * time.Millisecond
		r = Return{Void: account.Void(ctx, carrier.VoidRequest{LabelID: c.LabelID, CarrierKey: c.CarrierKey, Age: age, Shipment: &c.Shipment})}
	case Track:
		if tracker, ok := account.(carrier.Tracker); ok {
			r.Scans, r.Err = tracker.Track(ctx, []carrier.ParcelRef{{LabelID: c.LabelID, TrackingNo: c.TrackingNo, SoldAt: c.Since}})
		}
	}
	return r
}
