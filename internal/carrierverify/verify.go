// Package carrierverify tests an account's configured capabilities against the carrier itself. It
// buys one label outside the outbox and voids everything that it bought.
package carrierverify

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
)

// Status is the result of one check.
type Status string

// The statuses.
const (
	Held    Status = "ok"
	Failed  Status = "FAILED"
	Skipped Status = "skipped"
)

// Check is one line of the report.
type Check struct {
	Name   string
	Status Status
	Detail string
}

// Config describes a run.
type Config struct {
	Carrier  carrier.Carrier
	Shipment carrier.Shipment

	// Timeout bounds each call. LookupWait bounds the wait for the label to appear in a lookup, which
	// is repeated every LookupEvery.
	Timeout, LookupWait, LookupEvery time.Duration

	Now func() time.Time

	// Report receives each check as it ends.
	Report func(Check)
}

type run struct {
	Config

	purchase carrier.Purchase
	started  time.Time
	labels   []carrier.Label // every label seen, each once
	failed   bool

	// absenceShown is true once a lookup has shown that it filters by reference.
	absenceShown bool
}

// Run performs the checks and reports whether none failed. It voids even after ctx has ended.
func Run(ctx context.Context, cfg Config) bool {
	reference := "VERIFY" + rand.Text()[:20]
	r := &run{Config: cfg, started: cfg.Now(), purchase: carrier.Purchase{
		CarrierKey: "carrier::verify:" + reference, Reference: reference, Shipment: cfg.Shipment,
	}}
	absent := r.findsNothing(ctx)
	first := r.buy(ctx)
	if first.Outcome != carrier.Bought {
		r.report("purchase", Failed, "%s (%s) for reference %s: %s", first.Outcome, first.Code, reference, first.Message)
		if first.Outcome != carrier.Unknown {
			return false
		}
	} else {
		r.report("purchase", Held, "%s, %s, reference %s", first.Label.TrackingNo, describe(*first.Label), reference)
	}
	r.measureLag(ctx, absent)
	r.repeatKey(ctx, first)
	if first.Outcome == carrier.Bought {
		r.fetchDocument(ctx, *first.Label)
	}
	r.voidAll(context.WithoutCancel(ctx))
	return !r.failed
}

func describe(l carrier.Label) string {
	text := l.Cost.Decimal() + " " + l.Cost.Currency
	if l.CostUnknown {
		text = "no price stated"
	}
	if l.Test {
		text += " (test label)"
	}
	return text
}

func (r *run) report(name string, status Status, format string, args ...any) {
	r.failed = r.failed || status == Failed
	r.Report(Check{Name: name, Status: status, Detail: fmt.Sprintf(format, args...)})
}

func (r *run) remember(labels ...carrier.Label) {
	for _, l := range labels {
		// A label of another reference may be a real parcel's, and must not be voided.
		ours := l.ID != "" && l.Reference == r.purchase.Reference
		if ours && !slices.ContainsFunc(r.labels, func(known carrier.Label) bool { return known.ID == l.ID }) {
			r.labels = append(r.labels, l)
		}
	}
}

// buy finishes a call that it has begun even if ctx ends, so that the label can be voided.
func (r *run) buy(ctx context.Context) carrier.Result {
	if err := ctx.Err(); err != nil {
		return carrier.Result{Outcome: carrier.NotBought, Code: "interrupted", Message: err.Error()}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.Timeout)
	defer cancel()
	if preparer, ok := r.Carrier.(carrier.Preparer); ok && r.purchase.RemoteID == "" {
		made := preparer.Prepare(ctx, r.purchase)
		if r.purchase.RemoteID = made.RemoteID; made.RemoteID == "" {
			return made.Refusal
		}
	}
	result := r.Carrier.Buy(ctx, r.purchase)
	if result.Label != nil {
		r.remember(*result.Label)
	}
	return result
}

func (r *run) repeatKey(ctx context.Context, first carrier.Result) {
	if r.Carrier.Capabilities().Key == nil {
		r.report("key", Skipped, "the account is not configured as keyed")
		return
	}
	switch second := r.buy(ctx); {
	case len(r.labels) > 1:
		r.report("key", Failed, "the same key bought a second label; do not use class keyed")
	case first.Outcome != carrier.Bought || second.Outcome != carrier.Bought:
		r.report("key", Failed, "not established: the calls ended %s and %s; check the carrier's portal for reference %s",
			first.Outcome, second.Outcome, r.purchase.Reference)
	default:
		r.report("key", Held, "the same key returned the same label; key_window was not tested")
	}
}

func (r *run) fetchDocument(ctx context.Context, l carrier.Label) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	d, source := l.Document, "sent with the purchase"
	if documents, ok := r.Carrier.(carrier.Documents); ok {
		var err error
		d, err = documents.Document(ctx, carrier.DocumentRequest{
			LabelID: l.ID, TrackingNo: l.TrackingNo, CarrierKey: r.purchase.CarrierKey, Format: r.Shipment.Format,
		})
		if source = "fetched"; err != nil {
			r.report("document", Failed, "%v", err)
			return
		}
	}
	if len(d.Content) == 0 {
		r.report("document", Failed, "the carrier sent no %s document", r.Shipment.Format)
		return
	}
	r.report("document", Held, "%s of %d bytes, %s", d.Format, len(d.Content), source)
}

func (r *run) voidAll(ctx context.Context) {
	if r.failed {
		_, _ = r.find(ctx) // A lost response may have bought a label. Lookup errors are already reported.
	}
	if len(r.labels) == 0 {
		r.report("void", Failed, "a label may exist; look for reference %s in the carrier's portal and void it", r.purchase.Reference)
	}
	for _, l := range r.labels {
		if result := r.void(ctx, l); result.State == carrier.Voided {
			r.report("void", Held, "%s", cmp.Or(l.TrackingNo, l.ID))
		} else {
			r.report("void", Failed, "%s (%s); void %s in the carrier's portal", result.State, result.Code, cmp.Or(l.TrackingNo, l.ID))
		}
	}
}

func (r *run) void(ctx context.Context, l carrier.Label) carrier.VoidResult {
	const attempts = 3
	ctx, cancel := context.WithTimeout(ctx, attempts*r.Timeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		result := r.Carrier.Void(ctx, carrier.VoidRequest{LabelID: l.ID, CarrierKey: "carrier::verify:void:" + l.ID})
		if result.State != carrier.VoidUnknown || attempt == attempts || !pause(ctx, max(result.RetryAfter, r.LookupEvery)) {
			return result
		}
	}
}

// pause reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
