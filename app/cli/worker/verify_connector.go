package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/carrier/carrierverify"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/internal/command"
)

// verifyConnector fetches the declaration first, because the shipment is normalised and validated against it.
func (c verifyCarrier) verifyConnector(p *command.Process, carriers *catalog.Catalog, account connector.Account) error {
	if c.Save != "" {
		return errors.New("--save: recordings test Waybill's built-in adapters, and are not available for kind http. Run the command without --save")
	}
	declared, err := account.Refresh(p.Ctx)
	if err != nil {
		return err
	}
	for _, check := range carrierverify.DescribeDeclaration(declared) {
		printCheck(p, check)
	}
	if !declared.Offers(connector.Void) && !declared.Sandbox && c.Production && !c.KeepLabels {
		return fmt.Errorf("the connector of %s declares no void, so its test labels would stay charged; add --keep-labels to accept that", c.Name)
	}
	// The probe also refuses an account with sandbox: true whose connector would charge real money.
	claimed := account.AsDeclared()
	if err := carrierverify.Probe(p.Ctx, claimed, c.Timeout, p.Stderr); err != nil {
		return fmt.Errorf("checking the connector: %w", err)
	}
	shipment, err := c.shipment(p, carriers, declaredParcel(declared))
	if err != nil {
		return err
	}
	if shipment.Service == "" || c.Service == "" && c.Order == "" {
		c.Service = c.cheapestService(p.Ctx, claimed, shipment)
		if shipment, err = c.shipment(p, carriers, declaredParcel(declared)); err != nil {
			return err
		}
	}
	return runChecks(p.Ctx, c.config(p, carriers, shipment))
}

// declaredParcel returns the test parcel with a service, a format and a size that the connector accepts.
func declaredParcel(d *connector.Declaration) carrier.Shipment {
	s, side := testParcel(), d.Limits.MaxSideMM
	s.Service, s.WeightG = d.Services[0], min(s.WeightG, d.Limits.MaxWeightG)
	s.Dimensions = &carrier.Dimensions{
		Length: min(s.Dimensions.Length, side), Width: min(s.Dimensions.Width, side), Height: min(s.Dimensions.Height, side),
	}
	if !slices.Contains(d.LabelFormats, s.Format) {
		s.Format = d.LabelFormats[0]
	}
	return s
}

// cheapestService returns the first declared service if there is no quote. The quote check reports why there is none.
func (c verifyCarrier) cheapestService(ctx context.Context, account connector.Account, s carrier.Shipment) string {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	s.Service = ""
	if rates := (recording.Call{Op: recording.Rates, Shipment: s}).Perform(ctx, account).Rates; len(rates) > 0 {
		return rates[0].Service
	}
	return account.Declared().Services[0]
}
