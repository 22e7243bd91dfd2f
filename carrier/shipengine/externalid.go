package shipengine

import (
	"slices"

	"waybill/carrier"
)

// externalIDs lists the ids that an order's shipment may have, in the order in which they are used. ShipEngine allows one
// shipment for each external id, so an order takes the next id if a shipment of another recipient has taken one.
func externalIDs(reference string) []string {
	return []string{reference, reference + "-2", reference + "-3", reference + "-4"}
}

// referenceOf returns the order's reference if the id is one of its external ids, and otherwise the id.
func referenceOf(id, reference string) string {
	if slices.Contains(externalIDs(reference), id) {
		return reference
	}
	return id
}

func (s shipment) forOtherRecipient(ordered carrier.Shipment) bool {
	return carrier.OtherRecipient(carrier.Label{ShipTo: s.ShipTo.plain()}, ordered)
}
