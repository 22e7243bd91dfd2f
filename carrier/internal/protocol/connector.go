package protocol

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"

	"golang.org/x/sync/singleflight"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

// The codes of purchases that a Connector does not send.
const (
	// CodeMismatch holds the account, because its declaration is invalid, promises less than its configuration relies on,
	// or has left or entered its sandbox.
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

	declared   *atomic.Pointer[connector.Declaration]
	confirming singleflight.Group

	// recorded is set by Bind. It stays nil in commands that use no database.
	recorded atomic.Pointer[carrierkind.Environment]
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

// Buy implements [carrier.Carrier]. The repeat of an open call is sent even if its service or options are no longer
// offered, because it may return a label that was paid for.
func (c *Connector) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	d, err := c.confirm(ctx)
	if err != nil {
		return carrierhttp.Blocked(err)
	}
	mayBeSold := connector.IsRepeat(ctx) && c.cfg.Capabilities.Key != nil
	if problems := c.Check(p.Shipment); len(problems) > 0 && !mayBeSold {
		return carrier.Result{
			Outcome: carrier.Rejected, Code: CodeNoLongerOffered,
			Message: carrierhttp.Redact("the connector's current declaration does not allow the order: "+problems[0].Pointer+" "+problems[0].Detail, p.Shipment),
		}
	}
	result := c.Client.Buy(ctx, p)
	if result.Label != nil {
		result.Label.Test = d.Sandbox
	}
	misstated := result.Outcome == carrier.Bought && result.Label.CostUnknown && result.Message != ""
	if misstated && p.Shipment.MaxCostCents != nil && !d.Offers(connector.Rates) {
		// Neither a quote nor the label shows that the price is within the limit.
		result.Outcome, result.Code = carrier.Unknown, carrier.CodeOverPrice
	}
	if u := result.Unreadable; u != nil && u.Status == http.StatusConflict && c.cfg.Capabilities.Key != nil {
		// The protocol defines this response, so it must not count towards a review or a pause as an unreadable one does.
		result.Code, result.Unreadable = connector.CodeKeyInUse, nil
	}
	return result
}

// Find implements [carrier.Carrier].
func (c *Connector) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if c.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	d, err := c.confirm(ctx)
	if err != nil {
		return nil, err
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
	if err := c.client.Probe(ctx, url.Values{"reference": {"PROBE"}}, "labels"); err != nil {
		return fmt.Errorf("trying a lookup with GET /labels: %w", err)
	}
	return nil
}
