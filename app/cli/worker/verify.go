package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/carrierverify"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/internal/command"
	"waybill/internal/suggest"
)

type verifyCarrier struct {
	Name       string        `arg:"" help:"The account's name in carriers.yaml."`
	Carriers   string        `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml."`
	Service    string        `help:"The service to buy. Default: the order's, or else the cheapest quoted, or else a connector's first."`
	Format     *string       `enum:"pdf,png,zpl" help:"The label format: pdf, png or zpl. Default: the order's, or else pdf, or a connector's first if it has no pdf."`
	Order      string        `placeholder:"FILE" help:"Buy this order, a body of POST /v1/labels, instead of a test parcel."`
	Save       string        `placeholder:"PATH" help:"Save the redacted exchanges for make conformance, in a directory or in a file named *.json."`
	Production bool          `help:"Allow a production account. The label is charged, then voided. A connector is charged for up to two labels."`
	KeepLabels bool          `help:"Allow a production connector that declares no void. Its labels stay charged."`
	Timeout    time.Duration `default:"65s" placeholder:"DURATION" help:"Time limit per carrier call (default ${default})."`
	LookupWait time.Duration `default:"5m" placeholder:"DURATION" help:"How long to wait for the label to appear in a lookup or a search, or to become voidable (default ${default})."`
}

// Run prints one line per check. It uses no database.
func (c verifyCarrier) Run(p *command.Process) error {
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if err != nil {
		return fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	account, ok := carriers.Carrier(c.Name)
	_, isConnector := account.(connector.Account)
	switch {
	case !ok:
		return fmt.Errorf("no account is named %q; choose one of %s.%s", c.Name, strings.Join(carriers.Names(), ", "), suggest.Hint(c.Name, carriers.Names()))
	case carriers.IsProduction(c.Name) && !c.Production && isConnector:
		return fmt.Errorf("%s is not a sandbox account; add --production to buy up to two real labels, "+
			"or set sandbox: true if the connector declares that it is a sandbox", c.Name)
	case carriers.IsProduction(c.Name) && !c.Production:
		return fmt.Errorf("%s is not a sandbox account; add --production to buy and void a real label", c.Name)
	case carriers.DefaultShipFrom == nil && c.Order == "":
		return errors.New("default_ship_from is not set; the test parcel is sent from and to that address unless you give --order")
	}
	if account, ok := account.(connector.Account); ok {
		return c.verifyConnector(p, carriers, account)
	}
	shipment, err := c.shipment(p, carriers, testParcel())
	if err != nil {
		return err
	}
	cfg, services := c.config(p, carriers, shipment), carriers.Limits(c.Name).Services
	if c.Save == "" {
		return verifyAdapter(p.Ctx, cfg, services)
	}
	recorder, out, err := c.startRecording(p)
	if err != nil {
		return fmt.Errorf("--save: %w", err)
	}
	cfg.Recorder = recorder
	return errors.Join(verifyAdapter(p.Ctx, cfg, services), saveRecording(p, recorder.File(), out))
}

func printCheck(p *command.Process, check carrierverify.Check) {
	fmt.Fprintf(p.Stdout, "%-9s %-8s %s\n", check.Name, check.Status, check.Detail)
	for _, line := range check.Settings {
		fmt.Fprintf(p.Stdout, "%21s%s\n", "", line)
	}
}

// config describes a run without a recorder.
func (c verifyCarrier) config(p *command.Process, carriers *catalog.Catalog, shipment carrier.Shipment) carrierverify.Config {
	account, _ := carriers.Carrier(c.Name)
	cfg := carrierverify.Config{
		Carrier: account, Shipment: shipment, Now: p.Now, Tracking: carriers.Settings(c.Name).Tracking != catalog.Tracking{},
		Timeout: c.Timeout, LookupWait: c.LookupWait, LookupEvery: time.Second,
		Report: func(check carrierverify.Check) { printCheck(p, check) },
	}
	if s, ok := account.(carrier.Sandboxer); ok && s.Sandbox() {
		kind, _ := carrierkind.Named(carriers.Identities()[slices.Index(carriers.Names(), c.Name)].Kind)
		cfg.Sandbox, cfg.Stateless = true, kind.Sandbox.Stateless
	}
	return cfg
}

func verifyAdapter(ctx context.Context, cfg carrierverify.Config, services []string) (err error) {
	if err := cfg.Perform(ctx, recording.Call{Op: recording.Probe}).Err; err != nil {
		return fmt.Errorf("checking the credentials: %w", err)
	}
	if cfg.Shipment.Service == "" {
		if cfg.Shipment.Service, err = cfg.ChooseService(ctx, services); err != nil {
			return fmt.Errorf("name a service with --service: %w", err)
		}
	}
	return runChecks(ctx, cfg)
}

func runChecks(ctx context.Context, cfg carrierverify.Config) error {
	if !carrierverify.Run(ctx, cfg) {
		return errors.New("at least one check failed")
	}
	return nil
}
