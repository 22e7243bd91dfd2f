package client

import (
	"fmt"
	"maps"
	"slices"
)

// These metadata keys record which change an order was made for, so that the same order can be made again from a later read.
const (
	replacementKey  = "waybill_replacement"
	returnKey       = "waybill_return"
	voidPreviousKey = "waybill_void_previous"
)

// Replacement returns r as the order that replaces the label of box r.ParcelNo, for [Client.Buy] or [Client.Order]. It sets the
// parcel number, the version and VoidPrevious, and with them the idempotency key. It also works if the box's last order has
// ended without a label. If that order was cancelled, let a person decide first, because an operator may have stopped the parcel.
// For a box of a multi-piece shipment, r must have the Pieces of the whole shipment.
//
// The change is your name for this replacement, such as the id of a support ticket. It must be the same after a restart, so do not
// use a random value or the current time. If the box already has a replacement of that name, Replacement returns that order's
// numbers again, so a program that crashes and starts over buys one label. Use a new name for each further replacement, including
// one that follows CarrierRejected. The name is kept in the order's Metadata, under keys that begin with "waybill_", and is
// forgotten when the order is erased or archived.
//
// Read the shop's order again before each call, because a replacement and a return may be given the same version. The errors are
// NotFound for an unknown box, OrderStopped and InvalidRequest.
func (o ShopOrder) Replacement(r LabelRequest, change string) (LabelRequest, error) {
	doing := fmt.Sprintf("replacing parcel %d of the shop's order %s", r.ParcelNo, o.name())
	p, err := o.parcelToChange(doing, r, change)
	if err != nil {
		return LabelRequest{}, err
	}
	next, ordered := o.orderedFor(replacementKey, change, func(i Intent) bool {
		return i.ParcelNo <= p.ParcelNo && p.ParcelNo < i.ParcelNo+max(i.Pieces, 1)
	})
	if !ordered {
		next = p.NextReplacement
	}
	switch {
	case o.Stopped && !ordered:
		return LabelRequest{}, refusal(doing, OrderStopped, "The shop's order is stopped. Resume it first.")
	case next.Pieces > 1 && r.Pieces == nil:
		return LabelRequest{}, refusal(doing, InvalidRequest, fmt.Sprintf("The shipment has %d pieces. Send all of them in Pieces.", next.Pieces))
	}
	return next.apply(r, replacementKey, change), nil
}

// Return returns r as the order for a return label for box r.ParcelNo. The ShipFrom of r must be the customer, and its ShipTo your
// warehouse. The change is your name for this return, such as an RMA number. Return sets r.Return, and otherwise works like
// [ShopOrder.Replacement], except that a stop does not prevent it.
func (o ShopOrder) Return(r LabelRequest, change string) (LabelRequest, error) {
	p, err := o.parcelToChange(fmt.Sprintf("returning parcel %d of the shop's order %s", r.ParcelNo, o.name()), r, change)
	if err != nil {
		return LabelRequest{}, err
	}
	next, ordered := o.orderedFor(returnKey, change, func(i Intent) bool {
		return slices.ContainsFunc(p.Returns, func(s ParcelStatus) bool { return s.IntentID == i.IntentID })
	})
	if !ordered {
		next = p.NextReturn
	}
	r.Return = true
	return next.apply(r, returnKey, change), nil
}

// parcelToChange checks the arguments of Replacement and Return, and returns the box that r names.
func (o ShopOrder) parcelToChange(doing string, r LabelRequest, change string) (Parcel, error) {
	i := slices.IndexFunc(o.Parcels, func(p Parcel) bool { return p.ParcelNo == r.ParcelNo })
	switch {
	case change == "":
		return Parcel{}, refusal(doing, InvalidRequest, "The change has no name.")
	case r.ShopOrderID().name() != o.name():
		return Parcel{}, refusal(doing, InvalidRequest, "The order belongs to the shop's order "+r.ShopOrderID().name()+".")
	case i < 0:
		return Parcel{}, refusal(doing, NotFound, "The shop's order has no such parcel.")
	}
	return o.Parcels[i], nil
}

// orderedFor returns the numbers of the order that was already sent for a change to a box, if there is one.
func (o ShopOrder) orderedFor(key, change string, ofBox func(Intent) bool) (NextOrder, bool) {
	for _, i := range o.Intents {
		if i.Metadata.Get(key) == change && ofBox(i) {
			return NextOrder{ParcelNo: i.ParcelNo, LabelVersion: i.LabelVersion, VoidPrevious: i.Metadata.Get(voidPreviousKey) != ""}, true
		}
	}
	return NextOrder{}, false
}

// apply returns r with the numbers of n, and with a copy of its metadata that records the change.
func (n NextOrder) apply(r LabelRequest, key, change string) LabelRequest {
	metadata := Metadata{}
	if r.Metadata != nil {
		maps.Copy(metadata, *r.Metadata)
	}
	maps.DeleteFunc(metadata, func(k, _ string) bool { return k == replacementKey || k == returnKey || k == voidPreviousKey })
	metadata[key] = change
	if n.VoidPrevious {
		metadata[voidPreviousKey] = "true"
	}
	r.ParcelNo, r.LabelVersion, r.VoidPrevious, r.Metadata = n.ParcelNo, n.LabelVersion, n.VoidPrevious, &metadata
	return r
}
