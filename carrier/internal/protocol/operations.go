package protocol

import (
	"context"
	"errors"
	"fmt"
	"time"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

// require returns lacking if the connector does not declare the operation, and another error if that is not known. It also fails
// if the connector has changed its environment, because the account's label ids may mean other labels there.
func (c *Connector) require(ctx context.Context, op connector.Operation, lacking error) error {
	if d := c.Declared(); d.Offers(op) && c.checkEnvironment(d) == nil {
		return nil
	}
	d, err := c.Refresh(ctx) // The declaration may have changed since the last request.
	if err == nil {
		err = c.checkEnvironment(d)
	}
	if err == nil && !d.Offers(op) {
		return lacking
	}
	return err
}

var (
	errNoVoids     = errors.New("the connector does not declare the operation void")
	errNoManifests = errors.New("the connector does not declare the operation manifests")
	errNoTracking  = errors.New("the connector does not declare the operation tracking")
)

// Void implements [carrier.Carrier].
func (c *Connector) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	switch err := c.require(ctx, connector.Void, errNoVoids); {
	case errors.Is(err, errNoVoids):
		return carrierhttp.VoidNotOffered()
	case err != nil:
		return carrierhttp.VoidFailed(err)
	}
	return c.Client.Void(ctx, r)
}

// Rates implements [carrier.Rater].
func (c *Connector) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	if err := c.require(ctx, connector.Rates, carrier.ErrNoRates); err != nil {
		return nil, err
	}
	return c.Client.Rates(ctx, s)
}

// Document implements [carrier.Documents].
func (c *Connector) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	pieces, err := c.PieceDocuments(ctx, r)
	if err != nil {
		return carrier.Document{}, err
	}
	if r.TrackingNo != "" && pieces[0].TrackingNo != r.TrackingNo {
		return carrier.Document{}, fmt.Errorf("fetching the document of label %s: the response has another tracking number", r.LabelID)
	}
	return pieces[0].Document, nil
}

// PieceDocuments implements [carrier.PieceFetcher].
func (c *Connector) PieceDocuments(ctx context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	if err := c.require(ctx, connector.Documents, carrier.ErrNoDocument); err != nil {
		return nil, err
	}
	return c.Client.PieceDocuments(ctx, r)
}

// Manifest implements [carrier.Manifester].
func (c *Connector) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	switch err := c.require(ctx, connector.Manifests, errNoManifests); {
	case errors.Is(err, errNoManifests):
		return carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: CodeNoLongerOffered, Message: err.Error()}
	case err != nil:
		return carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, Code: carrierhttp.CodeNotSent, Message: carrier.Sanitise(err.Error())}
	}
	return c.Client.Manifest(ctx, r)
}

// Track implements [carrier.Tracker].
func (c *Connector) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	return carrierhttp.Scans(c.Histories(ctx, parcels))
}

// Histories implements [carrier.HistoryTracker].
func (c *Connector) Histories(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.History, error) {
	if err := c.require(ctx, connector.Tracking, errNoTracking); err != nil {
		return nil, err
	}
	return c.Client.Histories(ctx, parcels)
}

// RefundTerms implements [carrier.Tracker].
func (c *Connector) RefundTerms(service string) carrier.RefundTerms {
	d := c.Declared()
	if d == nil {
		return c.Client.RefundTerms(service) // It says prepaid, so that an unused label is not overlooked.
	}
	return carrier.RefundTerms{Prepaid: d.Prepaid, Window: time.Duration(d.VoidWindowDays) * carrierhttp.Day}
}
