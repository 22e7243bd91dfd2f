package carrierverify

import (
	"context"
	"slices"
	"time"

	"waybill/carrier"
)

// refused reports whether a response claims that its request sold nothing.
func refused(r carrier.Result) bool {
	return r.Outcome == carrier.Rejected || r.Outcome == carrier.NotBought
}

// unsent reports whether the request never left this process, so that the refusal is not the connector's.
// The code cannot show that, because a connector may choose any code. It cannot set TransportError.
func unsent(r carrier.Result) bool { return r.Outcome == carrier.NotBought && r.TransportError != "" }

// turnedAway reports whether a refusal is transient, and says nothing about the order or its key.
func turnedAway(r carrier.Result) bool { return r.AccountFault == carrier.Throttled || unsent(r) }

// keyProof is what a connector's response to a refused key with another reference shows about the refusal.
type keyProof int

const (
	keyUntested keyProof = iota
	keyFree              // the key bought the other order, so it had bought nothing before
	keyTaken             // the key was bound to the refused order
)

func (c *connectorRun) testsRefusalsByKey() bool { return c.declaresKey() && !c.canLookUp() }

// readKeyProof records what the purchase next shows about the refused purchases whose key it reused. It returns false
// if the key was taken, so that next bought nothing of its own.
func readKeyProof(ctx context.Context, earlier []*purchase, next *purchase) bool {
	taken := len(next.labels) == 0 && slices.ContainsFunc(next.results, func(r carrier.Result) bool {
		return r.Code == carrier.CodeKeyMismatch ||
			r.Label != nil && slices.ContainsFunc(earlier, func(p *purchase) bool { return p.reference == r.Label.Reference })
	})
	for _, p := range earlier {
		switch {
		case taken:
			p.keyProof = keyTaken
			p.repeat(ctx) // The label is needed for the void.
		case len(next.labels) > 0:
			p.keyProof = keyFree
		}
	}
	return !taken
}

// checkRefusals checks that the references whose every request was refused have no label. It runs after the other
// checks, because they measure how long a label takes to appear.
func (c *connectorRun) checkRefusals(ctx context.Context) {
	seen := false
	for _, p := range c.purchases {
		if refused(p.result()) && slices.ContainsFunc(p.results, func(r carrier.Result) bool { return !unsent(r) }) {
			seen = true
			c.checkRefusal(ctx, p)
		}
	}
	switch {
	case seen:
	case c.canLookUp() || c.declaresKey():
		c.report("refusal", Skipped, `no purchase was refused, so "rejected" and "not_bought" were not tested`)
	default:
		c.report("refusal", Skipped, `without a key or a lookup, nothing can show whether "rejected" and "not_bought" are true`)
	}
}

func (c *connectorRun) checkRefusal(ctx context.Context, p *purchase) {
	r := p.result()
	what := "reference " + p.reference + " ended " + string(r.Outcome) + " (" + r.Code + ")"
	const remedy = "set outcome only if you are certain that nothing was sold"
	age, err := time.Duration(0), c.unusedErr
	if c.canLookUp() {
		age, err = c.settle(ctx, p, 0)
	}
	switch {
	case p.keyProof == keyTaken:
		c.falseRefusal = true
		c.report("refusal", Failed, "%s, but its key is taken, so it sold a label or the refusal was remembered; %s", what, remedy)
	case len(p.labels) > 0:
		c.falseRefusal = true
		c.report("refusal", Failed, "%s, but the lookup shows that it bought %s; %s", what, p.labels[0].TrackingNo, remedy)
	case p.keyProof == keyFree && c.keyHolds:
		c.report("refusal", Held, "%s, and its key was still unused", what)
	case err == nil && c.lookupHolds:
		c.report("refusal", Held, "%s, and a lookup found no label after %s", what, age)
	case err == nil:
		c.report("refusal", Note, "%s, and a lookup found no label after %s. The lookup is not verified, so check the carrier's portal", what, age)
	default:
		c.report("refusal", Note, "%s, which could not be checked; look for the reference in the carrier's portal", what)
	}
}
