// Package carrierverify tests an account's configured capabilities against the carrier itself. It
// buys one label outside the outbox and voids everything that it bought. For a connector it tests the
// declared capabilities instead, which can take a second label.
package carrierverify

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/internal/contract/connector"
	"waybill/internal/operations/carrierverify/recording"
	"waybill/internal/platform/loop"
)

// Status is the result of one check.
type Status string

// The statuses.
const (
	Held    Status = "ok"
	Failed  Status = "FAILED"
	Skipped Status = "skipped"
	Note    Status = "note" // information that does not fail the run
)

// Check is one line of the report.
type Check struct {
	Name   string
	Status Status
	Detail string

	// Settings are lines for the account's entry in carriers.yaml.
	Settings []string
}

// Config describes a run.
type Config struct {
	Carrier  carrier.Carrier
	Shipment carrier.Shipment

	// Timeout bounds each call. LookupWait bounds the wait for the label to appear in a lookup or a
	// search, which is repeated every LookupEvery.
	Timeout, LookupWait, LookupEvery time.Duration

	Now func() time.Time

	// Recorder, if set, keeps the calls and their exchanges.
	Recorder *recording.Recorder

	// Report receives each check as it ends.
	Report func(Check)
}

type run struct {
	Config

	reference, remoteID string
	started, bought     time.Time
	lookup, search      route
	labels              []carrier.Label  // every label seen, each once
	reprint             carrier.Document // returned by a lookup by key
	unanswered          bool             // a purchase has had an unknown outcome
	failed              bool

	// These fields are set only for a connector.
	keyReference string // the earlier reference whose carrier key this purchase reuses
	concurrent   bool   // the purchase was sent twice at once, so the key check judges a second label
	lagUnset     bool   // the lookup is declared, but carriers.yaml has no lookup_lag to compare with
}

func newRun(cfg Config) *run {
	return &run{Config: cfg, started: cfg.Now(), reference: "VERIFY" + rand.Text()[:20]}
}

// Run performs the checks and reports whether none failed. It voids even after ctx has ended.
// A connector's declaration must have been received.
func Run(ctx context.Context, cfg Config) bool {
	if account, ok := cfg.Carrier.(connector.Account); ok {
		return runConnector(ctx, cfg, account)
	}
	r := newRun(cfg)
	quote, quoteErr := r.quote(ctx)
	if quoteErr == nil && !r.withinLimit(quote) {
		return false
	}
	r.lookup = r.tryUnused(ctx, recording.Find)
	if r.searches() {
		r.search = r.tryUnused(ctx, recording.Search)
	}
	first := r.buy(ctx)
	r.bought = r.Now()
	r.checkPurchase(first)
	r.checkQuote(quote, quoteErr, first.Label)
	if first.Outcome != carrier.Bought && first.Outcome != carrier.Unknown {
		return false
	}
	r.checkLookup(ctx)
	r.checkSearch(ctx)
	r.repeatKey(ctx, first)
	if first.Outcome == carrier.Bought {
		r.fetchDocument(ctx, *first.Label)
	}
	r.voidAll(context.WithoutCancel(ctx))
	return !r.failed
}

func (r *run) checkPurchase(first carrier.Result) {
	if first.Outcome == carrier.Bought {
		r.report("purchase", Held, "%s, %s, reference %s", first.Label.TrackingNo, describe(*first.Label), r.reference)
	} else {
		r.report("purchase", Failed, "%s (%s) for reference %s: %s", first.Outcome, first.Code, r.reference, cmp.Or(first.Message, "no message"))
	}
}

func (r *run) newCall(op recording.Op) recording.Call {
	key := "carrier::verify:" + cmp.Or(r.keyReference, r.reference)
	return recording.Call{
		Op: op, Shipment: r.Shipment, Reference: r.reference, CarrierKey: key, RemoteID: r.remoteID, Since: r.started,
	}
}

// call makes one call about the purchase.
func (r *run) call(ctx context.Context, op recording.Op) recording.Return {
	return r.perform(ctx, r.newCall(op))
}

// perform makes a call. It waits for a connector that rate limits a quote, a lookup or a document, because the
// checks of a connector make many calls in a short time.
func (r *run) perform(ctx context.Context, call recording.Call) recording.Return {
	_, isConnector := r.Carrier.(connector.Account)
	for attempt := 1; ; attempt++ {
		returned := r.performOnce(ctx, call)
		refusal, refused := errors.AsType[*carrier.AccountError](returned.Err)
		if !isConnector || !refused || refusal.Fault != carrier.Throttled || !r.backOff(ctx, attempt, refusal.RetryAfter) {
			return returned
		}
	}
}

// backOff waits before another attempt. It returns false if there should be none.
func (r *run) backOff(ctx context.Context, attempt int, retryAfter time.Duration) bool {
	const attempts = 6
	return attempt < attempts && retryAfter <= r.Timeout && ctx.Err() == nil &&
		loop.Sleep(ctx, max(retryAfter, r.LookupEvery<<(attempt-1))) == nil
}

func (r *run) performOnce(ctx context.Context, call recording.Call) recording.Return {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	return r.Recorder.Perform(ctx, r.Carrier, call)
}

func describe(l carrier.Label) string {
	text := money(l.Cost)
	if l.CostUnknown {
		text = "no price stated"
	}
	if l.Test {
		text += " (test label)"
	}
	if l.Warning != "" {
		text += " (" + l.Warning + ")"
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
		ours := l.ID != "" && l.Reference == r.reference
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
	ctx = context.WithoutCancel(ctx)
	if _, ok := r.Carrier.(carrier.Preparer); ok && r.remoteID == "" {
		made := r.call(ctx, recording.Prepare)
		if r.remoteID = made.RemoteID; made.RemoteID == "" {
			return made.Result
		}
	}
	return r.keep(r.call(ctx, recording.Buy).Result)
}

// keep notes what a purchase call leaves to be voided.
func (r *run) keep(result carrier.Result) carrier.Result {
	r.unanswered = r.unanswered || result.Outcome == carrier.Unknown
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
	if r.byKey() && first.Outcome != carrier.Bought {
		r.report("key", Skipped, "a repeat could buy a label that no lookup shows")
		return
	}
	switch second := r.buy(ctx); {
	case r.byKey() && len(r.labels) > 1:
		r.report("key", Note, "the same key bought a second label, and both are voided below; Waybill looks up a key before it sends it again")
	case r.byKey() && (second.Outcome == carrier.Rejected || second.Outcome == carrier.NotBought):
		r.report("key", Note, "the repeated key bought nothing (%s)", second.Code)
	case len(r.labels) > 1:
		r.report("key", Failed, "the same key bought a second label; do not use class keyed")
	case first.Outcome != carrier.Bought || second.Outcome != carrier.Bought:
		r.report("key", Failed, "not established: the calls ended %s and %s; check the carrier's portal for reference %s",
			first.Outcome, second.Outcome, r.reference)
	default:
		r.report("key", Held, "the same key returned the same label; key_window was not tested")
	}
}

func (r *run) fetchDocument(ctx context.Context, l carrier.Label) {
	d, source := l.Document, "sent with the purchase"
	if len(r.reprint.Content) > 0 {
		d, source = r.reprint, "fetched by the lookup"
	} else if _, ok := r.Carrier.(carrier.Documents); ok && connector.Offers(r.Carrier, connector.Documents) {
		call := r.newCall(recording.Document)
		call.LabelID, call.TrackingNo = l.ID, l.TrackingNo
		fetched := r.perform(ctx, call)
		if d, source = fetched.Document, "fetched"; fetched.Err != nil {
			r.report("document", Failed, "%v", fetched.Err)
			return
		}
	}
	if len(d.Content) == 0 {
		r.report("document", Failed, "the carrier sent no %s document", r.Shipment.Format)
		return
	}
	r.report("document", Held, "%s of %d bytes, %s", d.Format, len(d.Content), source)
}

// voidAll returns the labels that it has voided.
func (r *run) voidAll(ctx context.Context) (voided []carrier.Label) {
	// A lost response may have bought a label. The errors of these routes are already reported.
	if r.unanswered {
		_, _ = r.look(ctx, r.lookup)
		if r.searches() {
			_, _ = r.look(ctx, r.search)
		}
	}
	if len(r.labels) == 0 {
		r.report("void", Failed, "a label may exist; look for reference %s in the carrier's portal and void it", r.reference)
	}
	for _, l := range r.labels {
		if !connector.Offers(r.Carrier, connector.Void) {
			r.report("void", Note, "the connector declares no void; void %s in the carrier's portal", cmp.Or(l.TrackingNo, l.ID))
		} else if result := r.void(ctx, l); result.State == carrier.Voided {
			voided = append(voided, l)
			r.report("void", Held, "%s", cmp.Or(l.TrackingNo, l.ID))
		} else {
			r.report("void", Failed, "%s (%s); void %s in the carrier's portal", result.State, result.Code, cmp.Or(l.TrackingNo, l.ID))
		}
	}
	return voided
}

func (r *run) void(ctx context.Context, l carrier.Label) carrier.VoidResult {
	const attempts = 3
	ctx, cancel := context.WithTimeout(ctx, attempts*r.Timeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		result := r.perform(ctx, recording.Call{Op: recording.Void, LabelID: l.ID, CarrierKey: "carrier::verify:void:" + l.ID}).Void
		if result.State != carrier.VoidUnknown || attempt == attempts || loop.Sleep(ctx, max(result.RetryAfter, r.LookupEvery)) != nil {
			return result
		}
	}
}
