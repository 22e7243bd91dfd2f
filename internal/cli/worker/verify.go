package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/internal/carrierverify"
	"waybill/internal/platform/command"
)

type verifyCarrier struct {
	Name       string        `arg:"" help:"The account's name in carriers.yaml."`
	Carriers   string        `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml."`
	Service    string        `help:"The service to buy. Default: the cheapest quoted."`
	Format     string        `default:"pdf" enum:"pdf,png,zpl" help:"The label format: pdf, png or zpl."`
	Production bool          `help:"Allow a production account. The label is charged, then voided."`
	Timeout    time.Duration `default:"65s" placeholder:"DURATION" help:"Time limit per carrier call (default ${default})."`
	LookupWait time.Duration `default:"5m" placeholder:"DURATION" help:"How long to wait for the label to appear in a lookup (default ${default})."`
}

// Run prints one line per check. It uses no database.
func (c verifyCarrier) Run(p *command.Process) error {
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if err != nil {
		return fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	account, ok := carriers.Carrier(c.Name)
	switch {
	case !ok:
		return fmt.Errorf("no account is named %q; choose one of %s", c.Name, strings.Join(carriers.Names(), ", "))
	case carriers.IsProduction(c.Name) && !c.Production:
		return fmt.Errorf("%s is not a sandbox account; add --production to buy and void a real label", c.Name)
	case carriers.DefaultShipFrom == nil:
		return errors.New("default_ship_from is not set; the test parcel is sent from and to that address")
	}
	if err := probe(p.Ctx, account, c.Timeout); err != nil {
		return fmt.Errorf("checking the credentials: %w", err)
	}
	shipment, err := c.shipment(p, carriers, account)
	if err != nil {
		return err
	}
	if !carrierverify.Run(p.Ctx, carrierverify.Config{
		Carrier: account, Shipment: shipment, Now: p.Now,
		Timeout: c.Timeout, LookupWait: c.LookupWait, LookupEvery: time.Second,
		Report: func(check carrierverify.Check) {
			fmt.Fprintf(p.Stdout, "%-9s %-8s %s\n", check.Name, check.Status, check.Detail)
		},
	}) {
		return errors.New("at least one check failed")
	}
	return nil
}

// shipment returns a small parcel from the warehouse to itself.
func (c verifyCarrier) shipment(p *command.Process, carriers *catalog.Catalog, account carrier.Carrier) (carrier.Shipment, error) {
	s, _, problems := carriers.Normalize(c.Name, carrier.Shipment{
		Service: c.Service, Format: carrier.Format(c.Format),
		WeightG: 400, Dimensions: &carrier.Dimensions{Length: 200, Width: 150, Height: 100},
		ShipFrom: *carriers.DefaultShipFrom, ShipTo: *carriers.DefaultShipFrom,
	}, "TEST - DO NOT SHIP", p.Now())
	if rater, ok := account.(carrier.Rater); ok && s.Service == "" {
		ctx, cancel := context.WithTimeout(p.Ctx, c.Timeout)
		defer cancel()
		rates, err := rater.Rates(ctx, s)
		if len(rates) == 0 {
			return s, fmt.Errorf("name a service with --service: %w", cmp.Or(err, carrier.ErrNoRates))
		}
		s.Service, problems = rates[0].Service, nil
	}
	if len(problems) > 0 {
		return s, fmt.Errorf("the test parcel is not valid: %s %s", problems[0].Pointer, problems[0].Detail)
	}
	return s, nil
}
