package easypost

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Find implements [carrier.Carrier]. An empty result counts as evidence that nothing was sold, so an unreadable shipment is
// an error. So is a label with the reference from another carrier or carrier account.
//
// With a remote id, Find reads that shipment or order first. Unless it is sold, Find asks by reference, because the id may be
// outdated after a restore. If EasyPost has nothing under the reference, nothing was sold.
//
// Otherwise EasyPost shows only one of the shipments with the reference, and only the list of purchases rules out the others.
// The list has no filter by reference and allows five requests a second, so it is the last resort.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.find(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
	}
	for i := range labels {
		labels[i].Test = labels[i].Test || a.Sandbox()
	}
	return labels, nil
}

// retrieved is what EasyPost shows under an id or a reference.
type retrieved struct {
	exists    bool
	createdAt string

	// sold has the label, if there is one.
	sold []carrier.Label
}

func (a *Adapter) find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	prepared, err := a.retrievePrepared(ctx, q)
	if err != nil {
		return nil, err
	}
	if len(prepared.sold) > 0 {
		return a.completeOrders(ctx, q, prepared.sold)
	}
	shown, err := a.retrieveByReference(ctx, q)
	if err != nil || !shown.exists && !prepared.exists {
		return nil, err
	}
	// The order's own live label stands even if the list is too long or fails. One page still reveals a recent duplicate.
	stands := !q.Exhaustive &&
		slices.ContainsFunc(shown.sold, func(l carrier.Label) bool { return !l.Voided && !carrier.OtherRecipient(l, q.Shipment) })
	pages := maxPages
	if stands {
		pages = 1
	}
	listed, err := a.readList(ctx, q.Reference, listedFrom(q.Since, cmp.Or(prepared.createdAt, shown.createdAt)), pages)
	if err != nil && (!stands || !errors.Is(err, errUnlisted)) {
		return nil, err
	}
	return a.completeOrders(ctx, q, carrierhttp.Once(append(listed, shown.sold...)))
}

// retrievePrepared treats a 404 as an error, because the remote id shows that the shipment or order was created.
func (a *Adapter) retrievePrepared(ctx context.Context, q carrier.Query) (retrieved, error) {
	if q.RemoteID == "" {
		return retrieved{}, nil
	}
	if id, ok := splitOrderID(q.RemoteID); ok {
		o, err := a.getOrder(ctx, id)
		if err != nil {
			return retrieved{}, err
		}
		return a.retrievedOrder(q, o)
	}
	id, _, ok := splitRemoteID(q.RemoteID)
	if !ok {
		return retrieved{}, errors.New("the remote id is not a shipment and a rate of this carrier")
	}
	answer, err := a.client.Get(ctx, nil, "shipments", id)
	if err != nil {
		return retrieved{}, err
	}
	s, err := readShipment(answer)
	switch {
	case err != nil:
		return retrieved{}, err
	case s.ID != id:
		return retrieved{}, errors.New("carrier's response is another shipment")
	}
	return a.retrievedShipment(s)
}

// retrieveByReference asks for an order too if the purchase may have had several pieces, because no recording shows that
// pieces keep their references.
func (a *Adapter) retrieveByReference(ctx context.Context, q carrier.Query) (retrieved, error) {
	answer, err := a.client.Get(ctx, nil, "shipments", q.Reference)
	if err != nil {
		return retrieved{}, err
	}
	shown, err := a.readByReference(answer, q.Reference)
	if err != nil {
		return retrieved{}, err
	}
	if onePiece := q.Shipment.Service != "" && q.Shipment.Pieces == nil; len(shown.sold) > 0 || onePiece {
		shown.sold, err = a.completeOrders(ctx, q, shown.sold)
		return shown, err
	}
	if answer, err = a.client.Get(ctx, nil, "orders", q.Reference); err != nil || notFound(answer) {
		return shown, err
	}
	o, err := readOrder(answer)
	if err != nil {
		return retrieved{}, err
	}
	return a.retrievedOrder(q, o)
}

// notFound reports whether EasyPost itself, and not a proxy, says that it has no such object.
func notFound(answer carrierhttp.Answer) bool {
	return answer.Status == http.StatusNotFound && readComplaint(answer).Code == codeNotFound
}

// readByReference reads the one shipment that EasyPost shows of a reference, if it shows any.
func (a *Adapter) readByReference(answer carrierhttp.Answer, reference string) (retrieved, error) {
	if notFound(answer) {
		return retrieved{}, nil
	}
	s, err := readShipment(answer)
	switch {
	case err != nil:
		return retrieved{}, err
	case s.Reference != reference:
		return retrieved{}, errors.New("carrier's response is a shipment of another reference")
	}
	return a.retrievedShipment(s)
}

func (a *Adapter) retrievedShipment(s shipment) (r retrieved, err error) {
	r = retrieved{exists: true, createdAt: text(s.CreatedAt)}
	if s.PostageLabel != nil {
		r.sold, err = a.soldLabel(s)
	}
	return r, err
}

func readShipment(answer carrierhttp.Answer) (shipment, error) {
	if answer.Status != http.StatusOK {
		return shipment{}, answer.Err()
	}
	// The member must be there: a shipment that does not say whether it is sold is not unsold.
	var members map[string]jsontext.Value
	var s shipment
	if !answer.Decode(&members) || !answer.Decode(&s) || members["postage_label"] == nil || !shipmentPattern.MatchString(s.ID) {
		return shipment{}, errors.New("carrier's response is not a shipment")
	}
	return s, nil
}

func (a *Adapter) soldLabel(s shipment) ([]carrier.Label, error) {
	switch {
	case orderPattern.MatchString(s.OrderID.Value):
		return []carrier.Label{{ID: s.OrderID.Value}}, nil // completeOrders reads the rest.
	case !s.valid() || s.TrackingCode == "":
		return nil, errors.New("carrier's response contains a label that is not complete")
	case !a.ours(*s.SelectedRate):
		return nil, errors.New("carrier's response contains a label of another carrier, or of another account with it")
	}
	label := s.label(a.cfg.Currency)
	label.ShipTo = s.To.Value.plain()
	if label.Cost.Currency != a.cfg.Currency {
		return nil, carrierhttp.ErrForeignMoney
	}
	return []carrier.Label{label}, nil
}
