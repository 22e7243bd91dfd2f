package carrierverify

import (
	"context"
	"net/http/httptrace"
	"slices"
	"sync"

	"waybill/carrier"
	"waybill/carrier/connector"
)

// sendConcurrently sends the first use of a key twice. Neither request is written until both have a connection, so that
// a connector that checks the key and only then buys is likely to buy twice.
func sendConcurrently(ctx context.Context, r *run) []carrier.Result {
	if ctx.Err() != nil {
		return sendOnce(ctx, r) // It sends nothing.
	}
	results := make([]carrier.Result, 2)
	var connected, done sync.WaitGroup
	connected.Add(len(results))
	for i := range results {
		done.Go(func() {
			arrive := sync.OnceFunc(connected.Done)
			defer arrive()
			trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
				arrive()
				connected.Wait()
			}}
			results[i] = r.sendPurchase(httptrace.WithClientTrace(ctx, trace))
		})
	}
	done.Wait()
	r.concurrent = true
	for _, result := range results {
		r.keep(result)
	}
	return results
}

// inFlight reports whether the connector said that another request with the key has not finished.
func inFlight(r carrier.Result) bool { return r.Code == connector.CodeKeyInUse }

// repeat sends the purchase again, and waits while the connector is rate limited or the key is in use.
func (r *run) repeat(ctx context.Context) carrier.Result {
	for attempt := 1; ; attempt++ {
		result := r.buy(ctx)
		if !turnedAway(result) && !inFlight(result) || !r.backOff(ctx, attempt, result.RetryAfter) {
			return result
		}
	}
}

// disowns reports whether a response to a key that has a label tells Waybill that the order has none.
func disowns(r carrier.Result) bool { return refused(r) && r.AccountFault == "" && !turnedAway(r) }

// checkKey judges the concurrent requests, and then repeats the key once more.
func (c *connectorRun) checkKey(ctx context.Context, p *purchase) {
	if !c.declaresKey() {
		c.report("key", Skipped, "the connector does not declare class keyed")
		return
	}
	if c.lookupHolds && slices.ContainsFunc(p.results, func(r carrier.Result) bool { return r.Label == nil }) {
		_, _ = c.settle(ctx, p, 1) // The request without a label may have sold one.
	}
	disowned := slices.IndexFunc(p.results, disowns)
	switch {
	case len(p.labels) > 1:
		c.report("key", Failed, "two concurrent requests with one key bought two labels; reserve the key before you call the carrier")
	case len(p.labels) == 1 && disowned >= 0:
		r := p.results[disowned]
		c.report("key", Failed, "a concurrent request ended %s (%s), but its key bought a label; wait for the first request, or respond with 409",
			r.Outcome, r.Code)
	case !c.repeatHolds(ctx, "key", p):
	case slices.ContainsFunc(p.results, refused):
		c.keyHolds = true
		c.report("key", Note, "a repeat returned the same label, but a concurrent request was turned away, so a race was not tested")
	default:
		c.keyHolds = true
		c.report("key", Held, "two concurrent requests and a later repeat bought one label; the key window and a restart were not tested")
	}
}

// repeatHolds repeats a key, and reports whether that returned its only label. If not, it reports why under the check's name.
func (c *connectorRun) repeatHolds(ctx context.Context, check string, p *purchase) bool {
	known := len(p.labels) > 0
	again := p.repeat(ctx)
	if c.lookupHolds && (!known || again.Label == nil) { // The responses alone cannot show a second sale.
		p.bought = c.Now()
		_, _ = c.settle(ctx, p, 1)
	}
	switch {
	case len(p.labels) > 1:
		c.report(check, Failed, "a repeat of the key bought a second label; respond to a repeat with the first label")
	case again.Outcome == carrier.Bought:
		return true
	case len(p.labels) == 1 && disowns(again):
		c.report(check, Failed, "a repeat ended %s (%s), but its key has bought a label; respond to a repeat with the first label", again.Outcome, again.Code)
	case again.AccountFault == carrier.Throttled:
		c.report(check, Note, "every repeat of the key was rate limited, so the key was not tested; run the command again later")
	default:
		c.report(check, Failed, "a repeat of the key ended %s (%s) instead of returning the label of reference %s", again.Outcome, again.Code, p.reference)
	}
	return false
}
