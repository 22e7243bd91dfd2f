// Package carrierverify tests an account's configured capabilities against the carrier itself. It
// buys one label outside the outbox and voids everything that it bought. For a connector it tests the
// declared capabilities instead, which can take a second label.
package carrierverify

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/connector"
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

	// Sandbox is true for a test environment. Stateless is true if that environment does not remember its labels or
	// price them as quoted, so that only the purchase and its document can be required to work.
	Sandbox, Stateless bool

	// Tracking is true if the account is configured to track its parcels.
	Tracking bool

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
	keySuffix           string // renews a key under which the carrier may have stored a refusal
	started, bought     time.Time
	lookup, search      route
	labels              []carrier.Label  // every label seen, each once
	reprint             carrier.Document // returned by a lookup by key
	unanswered          bool             // a purchase has had an unknown outcome
	noContractPrice     bool             // the quote had a published price instead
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
	if !r.Stateless {
		r.lookup = r.tryUnused(ctx, recording.Find)
		if r.searches() {
			r.search = r.tryUnused(ctx, recording.Search)
		}
	}
	first := r.buy(ctx)
	r.bought = r.Now()
	r.checkPurchase(first)
	r.checkQuote(quote, quoteErr, first.Label)
	r.checkContract(first.Label)
	if first.Outcome != carrier.Bought && first.Outcome != carrier.Unknown {
		return false
	}
	if r.Stateless {
		r.report("recovery", Skipped, "this sandbox does not keep its labels, so it cannot show how a lost response is recovered")
	} else {
		r.checkLookup(ctx)
		r.checkSearch(ctx)
		r.repeatKey(ctx, first)
	}
	if first.Outcome == carrier.Bought {
		r.fetchDocument(ctx, *first.Label)
		r.checkTracking(ctx, *first.Label)
	}
	r.voidAll(context.WithoutCancel(ctx))
	r.noteSandbox()
	return !r.failed
}

func (r *run) checkPurchase(first carrier.Result) {
	if first.Outcome == carrier.Bought {
		r.report("purchase", Held, "%s, %s, reference %s", first.Label.TrackingNo, describe(*first.Label), r.reference)
		if first.Message != "" {
			r.report("purchase", Failed, "the label is usable, but %s", first.Message)
		}
	} else {
		r.report("purchase", Failed, "%s (%s) for reference %s: %s", first.Outcome, first.Code, r.reference, cmp.Or(first.Message, "no message"))
	}
}

func describe(l carrier.Label) string {
	text := money(l.Cost)
	if l.CostUnknown {
		text = "no readable price"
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
	detail := strings.ReplaceAll(fmt.Sprintf(format, args...), ".; ", "; ") // A carrier's message may end in a full stop.
	r.failed = r.failed || status == Failed
	r.Report(Check{Name: name, Status: status, Detail: detail})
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

func (r *run) buy(ctx context.Context) carrier.Result {
	if err := ctx.Err(); err != nil {
		return carrier.Result{Outcome: carrier.NotBought, Code: "interrupted", Message: err.Error(), TransportError: err.Error()}
	}
	if _, ok := r.Carrier.(carrier.Preparer); ok && r.remoteID == "" {
		made := r.call(ctx, recording.Prepare)
		if r.remoteID = made.RemoteID; made.RemoteID == "" {
			return made.Result
		}
	}
	return r.keep(r.sendPurchase(ctx))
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
	} else if _, ok := r.Carrier.(carrier.Documents); ok && !r.Stateless && connector.Offers(r.Carrier, connector.Documents) {
		call := r.newCall(recording.Document)
		call.LabelID, call.TrackingNo = l.ID, l.TrackingNo
		fetched := r.Perform(ctx, call)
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

// checkTracking asks about the label once, because carriers grant access to tracking separately.
func (r *run) checkTracking(ctx context.Context, l carrier.Label) {
	if !r.Tracking {
		return
	}
	call := r.newCall(recording.Track)
	call.LabelID, call.TrackingNo = l.ID, l.TrackingNo
	tracked := r.Perform(ctx, call)
	denied := tracked.Status == http.StatusUnauthorized || tracked.Status == http.StatusForbidden
	switch {
	case tracked.Err != nil && r.Stateless && !denied:
		r.report("tracking", Note, "%v; this sandbox does not track its labels", tracked.Err)
	case tracked.Err != nil:
		r.report("tracking", Failed, "%v; check that the account may use the carrier's tracking API, or labels will stay unchecked", tracked.Err)
	case len(tracked.Scans) == 0 || tracked.Scans[0].State == carrier.ScanUnknown:
		r.report("tracking", Held, "the account may track parcels; the carrier shows nothing for the new label yet")
	default:
		r.report("tracking", Held, "the carrier shows the label as %s", tracked.Scans[0].State)
	}
}

// noteSandbox says what a run in a sandbox has left untested.
func (c Config) noteSandbox() {
	untested := "real prices, payment, the carrier's checks of addresses and the speed of lookups"
	if c.Stateless {
		untested = "real prices, payment, the carrier's approval, voids and the recovery of a lost response"
	}
	if c.Sandbox {
		c.Report(Check{Name: "sandbox", Status: Note, Detail: "only production can show " + untested + "; verify that account too, with --production"})
	}
}
