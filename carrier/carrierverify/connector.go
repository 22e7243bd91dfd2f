package carrierverify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/connector"
	"waybill/internal/loop"
)

// connectorRun tests what a connector declares. A correct connector sells one label for the ordinary checks and,
// unless it is blind, a second one whose response is dropped.
type connectorRun struct {
	Config // Its Carrier has the declared capabilities.

	configured connector.Account
	purchases  []*purchase
	unusedErr  error // the result of the lookup of an unused reference
	failed     bool

	// The evidence so far.
	sells        bool          // a purchase returned a valid label
	keyHolds     bool          // the key is declared, and no check has failed to confirm it
	lookupHolds  bool          // the same for the lookup
	falseRefusal bool          // a purchase was refused although it had sold a label
	lag          time.Duration // the longest that a lookup took to show a label
}

// purchase is one reference, with the responses to its first use.
type purchase struct {
	*run

	results []carrier.Result
	took    time.Duration

	// keyProof is what the reuse of a refused purchase's key showed.
	keyProof keyProof
}

// result returns the most informative response.
func (p *purchase) result() carrier.Result {
	order := []carrier.Outcome{carrier.Bought, carrier.Unknown, carrier.Rejected, carrier.NotBought}
	return slices.MinFunc(p.results, func(a, b carrier.Result) int {
		return slices.Index(order, a.Outcome) - slices.Index(order, b.Outcome)
	})
}

func runConnector(ctx context.Context, cfg Config, account connector.Account) bool {
	c := &connectorRun{Config: cfg, configured: account}
	c.Carrier = account.AsDeclared()
	c.Report = func(check Check) {
		c.failed = c.failed || check.Status == Failed
		cfg.Report(check)
	}
	free := newRun(c.Config) // for the calls that buy nothing
	quote, quoteErr := free.quote(ctx)
	if quoteErr == nil && !free.withinLimit(quote) {
		return false
	}
	c.unusedErr = free.tryUnused(ctx, recording.Find).unusedErr

	send := sendOnce
	if c.declaresKey() {
		send = sendConcurrently
	}
	first := c.obtain(ctx, send)
	result := first.result()
	c.sells = result.Outcome == carrier.Bought
	first.checkPurchase(result)
	first.checkQuote(quote, quoteErr, result.Label)
	if !refused(result) {
		c.checkLookup(ctx, first)
		c.checkKey(ctx, first)
	}
	if c.sells {
		first.fetchDocument(ctx, *result.Label)
		first.checkTracking(ctx, *result.Label)
		c.checkDropped(ctx, first.took)
	}
	c.checkRefusals(ctx)
	c.checkDistinct()
	c.voidAll(context.WithoutCancel(ctx))
	c.checkSecret(ctx)
	c.noteUntested()
	c.noteSandbox()
	c.report("retries", Note, "this command cannot see whether the connector retries its own call to the carrier, which can buy a second label")
	c.conclude(ctx)
	return !c.failed
}

func (c *connectorRun) report(name string, status Status, format string, args ...any) {
	c.Report(Check{Name: name, Status: status, Detail: fmt.Sprintf(format, args...)})
}

func (c *connectorRun) declaresKey() bool { return c.Carrier.Capabilities().Key != nil }

// canLookUp reports whether the connector has a lookup that filters by reference.
func (c *connectorRun) canLookUp() bool { return c.unusedErr == nil }

// sender sends the first use of a reference, and returns the responses.
type sender func(context.Context, *run) []carrier.Result

func sendOnce(ctx context.Context, r *run) []carrier.Result { return []carrier.Result{r.buy(ctx)} }

// obtain sends a purchase, and tries again after a transient refusal. Each attempt has a new reference, so that a
// label under a refused reference proves that the refusal was false. It returns the last attempt.
func (c *connectorRun) obtain(ctx context.Context, send sender) *purchase {
	var earlier []*purchase
	for attempt := 1; ; attempt++ {
		p := &purchase{run: newRun(c.Config)}
		p.lookup = route{op: recording.Find, unusedErr: c.unusedErr}
		p.lagUnset = c.configured.Capabilities().Lookup == nil
		if len(earlier) > 0 && c.testsRefusalsByKey() {
			p.keyReference = earlier[0].reference
		}
		p.results = send(ctx, p.run)
		p.bought = c.Now()
		p.took = p.bought.Sub(p.started)
		if p.keyReference != "" && !readKeyProof(ctx, earlier, p) {
			return earlier[len(earlier)-1]
		}
		c.purchases, earlier = append(c.purchases, p), append(earlier, p)
		// The waits grow eightfold, so that the few attempts outlast a rate limit's window of one minute.
		if !c.mayTryAgain(ctx, p, attempt) || !pause(ctx, c.LookupEvery<<(3*(attempt-1)), p.result().RetryAfter) {
			return p
		}
	}
}

// mayTryAgain allows few attempts, because each may buy a label from a connector whose refusals are false.
func (c *connectorRun) mayTryAgain(ctx context.Context, p *purchase, attempt int) bool {
	const maxRateLimited, maxOther = 4, 2
	result := p.result()
	if !refused(result) {
		return false
	}
	_, _ = p.look(ctx, p.lookup) // checkRefusals looks again, and reports an error.
	switch {
	case len(p.labels) > 0:
		return false
	case result.AccountFault == carrier.Throttled:
		return attempt < maxRateLimited
	default:
		return attempt < maxOther && (c.testsRefusalsByKey() || result.Outcome == carrier.NotBought && result.AccountFault == "")
	}
}

func (c *connectorRun) checkLookup(ctx context.Context, p *purchase) {
	if c.Carrier.Capabilities().Lookup == nil {
		c.report("lookup", Skipped, "the connector declares class blind, or lacks the operation lookup")
		return
	}
	c.lag, c.lookupHolds = p.checkLookup(ctx)
}

// settle looks the reference up until a label that was sold would have appeared, or until it has more labels than
// expected. It returns how long after the purchase the last lookup began, and that lookup's error.
func (c *connectorRun) settle(ctx context.Context, p *purchase, expected int) (time.Duration, error) {
	const unmeasuredLag = 30 * time.Second
	wait := 2 * c.lag
	if !c.lookupHolds {
		wait = unmeasuredLag
	}
	if configured := c.configured.Capabilities().Lookup; configured != nil {
		wait = max(wait, configured.Lag)
	}
	for wait = min(wait, c.LookupWait); ; {
		age := c.Now().Sub(p.bought)
		_, err := p.look(ctx, p.lookup)
		if len(p.labels) > expected || age >= wait {
			return age.Round(time.Millisecond), err
		}
		if err := loop.Sleep(ctx, min(wait-age, max(c.LookupEvery, age/4))); err != nil {
			return 0, err
		}
	}
}

// voidAll voids every label that was seen, and the first of them twice.
func (c *connectorRun) voidAll(ctx context.Context) {
	repeated := false
	for _, p := range c.purchases {
		if refused(p.result()) && len(p.labels) == 0 {
			continue // checkRefusals has named the reference, unless it is known to have no label.
		}
		voided := p.voidAll(ctx)
		if len(voided) > 0 && !repeated {
			repeated = true
			// A label with nothing to refund is still valid at the carrier, so a lookup shows it as active.
			if p.voidAgain(ctx, voided[0]).Code != carrier.CodeNothingToRefund {
				c.checkVoidShows(ctx, p, voided[0])
			}
		}
		if p.unanswered && len(p.labels) > 0 && c.declaresKey() && !c.keyHolds && !c.lookupHolds {
			c.report("void", Note, "a further label may exist; look for reference %s in the carrier's portal", p.reference)
		}
	}
}

func (r *run) voidAgain(ctx context.Context, l carrier.Label) carrier.VoidResult {
	result := r.void(ctx, l)
	switch name := cmp.Or(l.TrackingNo, l.ID); {
	case result.State == carrier.Voided:
		r.report("void", Held, "a second void of %s succeeded too", name)
	case result.AccountFault == carrier.Throttled:
		r.report("void", Note, "a second void of %s was rate limited, so it was not tested", name)
	default:
		r.report("void", Failed, "a second void of %s ended %s (%s); Waybill repeats a void after a lost response, so respond with status voided",
			name, result.State, result.Code)
	}
	return result
}
