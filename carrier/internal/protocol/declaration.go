package protocol

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/limits"
)

const declarationTimeout = 5 * time.Second

// Declared implements [connector.Account].
func (c *Connector) Declared() *connector.Declaration { return c.declared.Load() }

// Adopt implements [connector.Account].
func (c *Connector) Adopt(d *connector.Declaration) { c.declared.Store(d) }

// Refresh implements [connector.Account].
func (c *Connector) Refresh(ctx context.Context) (*connector.Declaration, error) {
	ctx, cancel := context.WithTimeout(ctx, declarationTimeout)
	defer cancel()
	// The request does not reach the carrier, so it takes nothing from the account's request limit.
	ctx = carrier.WithRequestLimiter(ctx, func(context.Context) error { return nil })
	answer, err := c.client.Get(ctx, nil, "declaration")
	switch {
	case err == nil && answer.Status != http.StatusOK:
		err = answer.ProbeError()
	case err == nil && !answer.Whole:
		err = errors.New("the response is incomplete or too large")
	}
	if err != nil {
		return nil, fmt.Errorf("requesting the connector's declaration: %w", err)
	}
	if !answer.IsJSON() {
		return nil, unusableError{errors.New("the declaration's Content-Type is not application/json")}
	}
	d := c.Declared()
	if d == nil || !bytes.Equal(d.Source, answer.Body) {
		if d, err = connector.Parse(answer.Body); err != nil {
			return nil, unusableError{err}
		}
		c.Adopt(d)
	}
	return d, nil
}

// confirm precedes every purchase and lookup. It returns the declaration if the connector is running, accepts the secret,
// and still promises what the configuration relies on.
//
// An error here proves that nothing was sold, whereas the same error from a purchase would put the order in doubt.
// Concurrent calls share one request.
func (c *Connector) confirm(ctx context.Context) (*connector.Declaration, error) {
	shared := c.confirming.DoChan("", func() (any, error) { //nolint:contextcheck // The request outlives any one caller.
		return c.Refresh(context.Background()) //nolint:forbidigo // It must not take the deadline or the traces of one of them.
	})
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("requesting the connector's declaration: %w", ctx.Err())
	case result := <-shared:
		d := result.Val.(*connector.Declaration)
		return d, cmp.Or(result.Err, c.mismatch(d))
	}
}

// unusableError holds the account until a person has corrected the declaration or carriers.yaml.
type unusableError struct{ error }

func (unusableError) Unwrap() error {
	return &carrier.AccountError{Fault: carrier.BadCredentials, Code: CodeMismatch}
}

// Mismatch implements [connector.Account].
func (c *Connector) Mismatch() error { return c.mismatch(c.Declared()) }

func (c *Connector) mismatch(d *connector.Declaration) error {
	if d == nil {
		return nil
	}
	if err := c.cfg.unmetBy(d); err != nil {
		return unusableError{err}
	}
	return c.checkEnvironment(d)
}

// unmetBy returns the first thing that the configuration relies on and the declaration does not promise.
func (cfg *Config) unmetBy(d *connector.Declaration) error {
	key, lookup := cfg.Capabilities.Key, cfg.Capabilities.Lookup
	switch {
	case key != nil && d.Class != carrier.Keyed:
		return fmt.Errorf("carriers.yaml says class keyed, but the connector declares class %s", d.Class)
	case key != nil && d.KeyWindow() != 0 && (key.Window == 0 || key.Window > d.KeyWindow()):
		return fmt.Errorf("the connector remembers a key for %s, so carriers.yaml needs a key_window of at most that", d.KeyWindow())
	case lookup != nil && !provesByLookup(d):
		return errors.New("carriers.yaml relies on lookups, but the connector declares class blind or lacks the operation lookup")
	}
	return nil
}

func provesByLookup(d *connector.Declaration) bool {
	return d.Class != carrier.Blind && d.Offers(connector.Lookup)
}

// AsDeclared implements [connector.Account].
func (c *Connector) AsDeclared() connector.Account {
	d, client := c.Declared(), *c.Client
	caps := carrier.Capabilities{Void: d.Offers(connector.Void)}
	if d.Class == carrier.Keyed {
		caps.Key = &carrier.Key{Window: d.KeyWindow()}
	}
	if provesByLookup(d) {
		if caps.Lookup = c.cfg.Capabilities.Lookup; caps.Lookup == nil {
			caps.Lookup = new(carrier.Lookup)
		}
	}
	client.cfg.Capabilities = caps
	return &Connector{Client: &client, declared: c.declared}
}

// declaredLimits translates the declaration. Without one, nothing is offered.
func (c *Connector) declaredLimits(s carrier.Shipment) carrier.Limits {
	d := c.Declared()
	if d == nil {
		return carrier.Limits{}
	}
	line := int(d.Limits.MaxAddressLine)
	l := carrier.Limits{
		Services: d.Services, Features: d.Options, Formats: d.LabelFormats, LabelSizes: d.LabelSizes, Packaging: d.Packaging,

		Goods:           limits.ConnectorGoods(d.GroundServices, s),
		MaxWeight:       d.Limits.MaxWeightG * carrier.Gram,
		MaxSide:         d.Limits.MaxSideMM * carrier.Millimetre,
		NeedsDimensions: d.Limits.NeedsDimensions,
		Address: carrier.AddressLimits{
			Name: line, Company: line, Street: line, City: line, State: line, PostalCode: 12, Phone: 20, Email: 80,
			NeedsPhone: d.Limits.NeedsPhone, NeedsEmail: d.Limits.NeedsEmail,
		},
		Customs: carrier.CustomsLimits{Items: int(d.Limits.MaxCustomsItems), TaxIDs: 3, Description: 100, InvoiceNo: 35},
	}
	if d.Limits.MaxPieces > 1 {
		l.MaxPieces = int(d.Limits.MaxPieces)
	}
	return l
}
