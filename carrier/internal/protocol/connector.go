package protocol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync/atomic"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/contract/connector"
)

// The codes of purchases that a Connector does not send.
const (
	// CodeMismatch holds the account, because its configuration relies on something that is not declared.
	CodeMismatch = "connector_mismatch"

	// CodeNoLongerOffered rejects an order that was accepted under an earlier declaration.
	CodeNoLongerOffered = "no_longer_offered"
)

// Connector is the adapter of kind http. It sends only what the connector declares.
//
// The account's class comes from its configuration alone, and the bytes of a purchase from the order alone. So a new
// declaration can delay the resolution of an open call, but cannot change it.
type Connector struct {
	*Client

	declared *atomic.Pointer[connector.Declaration]
}

var _ interface {
	connector.Account
	carrier.Documents
	carrier.Sandboxer
} = (*Connector)(nil)

// NewConnector validates cfg and returns an adapter that has no declaration yet. It opens no connection.
func NewConnector(cfg Config) (c *Connector, err error) {
	if cfg.BaseURL == "" {
		return nil, errors.New("base_url: is needed. It is the connector's address, such as http://127.0.0.1:8095")
	}
	c = &Connector{declared: new(atomic.Pointer[connector.Declaration])}
	if c.Client, err = NewClient(cfg, Version1(), c.declaredLimits); err != nil {
		return nil, err
	}
	return c, nil
}

// Sandbox implements [carrier.Sandboxer]. An account that is configured as a sandbox buys only while the connector agrees.
func (c *Connector) Sandbox() bool { return c.cfg.Sandbox }

// Check implements [carrier.Carrier].
func (c *Connector) Check(s carrier.Shipment) []carrier.FieldError {
	d := c.Declared()
	if d == nil {
		return []carrier.FieldError{{Pointer: "/carrier", Detail: "has a connector whose declaration has not been received yet"}}
	}
	problems := c.Client.Check(s)
	if s.MaxCostCents != nil && !d.Offers(connector.Rates) && !d.Offers(connector.Void) {
		problems = append(problems, carrier.FieldError{
			Pointer: "/max_cost_cents", Detail: "cannot be enforced, because this carrier neither quotes nor voids labels",
		})
	}
	return problems
}

// Buy implements [carrier.Carrier].
func (c *Connector) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	// A repeat is safe only while the connector still promises to honour the key, and no order should be refused because
	// of an outdated declaration. Both are rare, so they can afford another request. So can a sandbox, which may have been
	// given production credentials since it was last asked.
	reliesOnKey := p.Repeat && c.cfg.Capabilities.Key != nil
	if reliesOnKey || c.obstacle(p.Shipment, false) != nil || c.Declared().Sandbox {
		_, err := c.Refresh(ctx)
		switch refusal := c.obstacle(p.Shipment, reliesOnKey); {
		case refusal != nil && err != nil && refusal.AccountFault == "":
			return carrierhttp.Blocked(err)
		case refusal != nil:
			return *refusal
		}
	}
	result := c.Client.Buy(ctx, p)
	if result.Label != nil {
		result.Label.Test = c.Declared().Sandbox
	}
	return result
}

// obstacle returns the result of a purchase that must not be sent under the declaration in use, or nil. The repeat of an
// open call is sent even if its service or options are no longer offered, because it may return a label that was paid for.
func (c *Connector) obstacle(s carrier.Shipment, repeat bool) *carrier.Result {
	if c.Declared() == nil {
		return new(carrierhttp.NotSent(errUndeclared.Error()))
	}
	if err := c.Mismatch(); err != nil {
		return &carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.BadCredentials, Code: CodeMismatch, Message: err.Error()}
	}
	if problems := c.Check(s); len(problems) > 0 && !repeat {
		return &carrier.Result{
			Outcome: carrier.Rejected, Code: CodeNoLongerOffered,
			Message: carrierhttp.Redact("the connector's current declaration does not allow the order: "+problems[0].Pointer+" "+problems[0].Detail, s),
		}
	}
	return nil
}

// Find implements [carrier.Carrier]. A miss can lead to another purchase, so Find first checks that the connector still
// promises that a miss is proof.
func (c *Connector) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if c.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	_, err := c.Refresh(ctx)
	d := c.Declared()
	if d == nil {
		return nil, err
	}
	if err := c.mismatch(d); err != nil {
		return nil, fmt.Errorf("%w: %w", err, &carrier.AccountError{Fault: carrier.BadCredentials, Code: CodeMismatch})
	}
	labels, err := c.Client.Find(ctx, q)
	for i := range labels {
		labels[i].Test = d.Sandbox
	}
	return labels, err
}

// Probe implements [carrier.Prober]. A lookup, if there is one, also tests the connector's credentials at the carrier.
func (c *Connector) Probe(ctx context.Context) error {
	d, err := c.Refresh(ctx)
	if err = cmp.Or(err, c.mismatch(d)); err != nil || !d.Offers(connector.Lookup) {
		return err
	}
	return c.client.Probe(ctx, url.Values{"reference": {"PROBE"}}, "labels")
}
