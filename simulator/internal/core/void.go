package core

import (
	"slices"

	"go.uber.org/zap"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
)

// VoidResult is the outcome of [Carrier.Void].
type VoidResult int

// The outcomes of a void.
const (
	VoidFailed VoidResult = iota // the ledger could not be written
	Voided
	AlreadyVoided
	VoidNotFound
	VoidKeyMismatch
	VoidLater       // the system behind the API is down
	VoidRefused     // the label has been used
	NothingToRefund // the label is billed on scan, and has not been scanned
	VoidBilled      // the label is billed on scan, and has been scanned
)

// UsedMessage explains [VoidRefused] where the carrier's own words are not known.
const UsedMessage = "The label has already been used, and cannot be cancelled."

// Void refunds a label. The key may be empty. A replay with the same key repeats a success, but never a refusal.
func (c *Carrier) Void(labelID, key string) VoidResult { return c.voidOnce(labelID, key, true) }

// VoidPiece serves the refund of one piece of a shipment. The ledger records the refund with the last piece.
func (c *Carrier) VoidPiece(labelID string, last bool) VoidResult {
	return c.voidOnce(labelID, "", last)
}

func (c *Carrier) voidOnce(labelID, key string, whole bool) VoidResult {
	result, _, _ := c.flights.Do("void "+labelID, func() (any, error) { return c.void(labelID, key, whole), nil })
	return result.(VoidResult)
}

func (c *Carrier) void(labelID, key string, whole bool) VoidResult {
	digest := Digest([]byte("void " + labelID))
	previous, replay := c.ByKey(key)
	charge, found := c.Ledger.ByLabel(labelID)
	switch {
	case replay && previous.Digest != digest:
		return VoidKeyMismatch
	case charge.BilledOnScan:
		return c.withoutRefund(charge.Entry)
	case replay:
		return Voided
	case !found:
		return VoidNotFound
	case charge.Voided:
		return AlreadyVoided
	}
	entry, result := charge.Entry, Voided
	entry.Kind, entry.CarrierKey, entry.At = ledger.Void, key, c.Now().UTC()
	switch f := c.Injector.DrawVoid(); {
	case f == fault.UpstreamOutage:
		return VoidLater
	case f == fault.Refuse:
		return VoidRefused
	case f == fault.NothingToRefund && (charge.Dialect == "" || charge.Dialect == "easypost"):
		entry.AmountCents, entry.NothingToRefund, result = 0, true, c.withoutRefund(entry)
	case !whole:
		return Voided
	}
	if _, err := c.Ledger.Append(ledger.Record{Entry: entry, Digest: digest}, nil); err != nil {
		c.Logger.Error("void is not in the ledger", zap.Error(err))
		return VoidFailed
	}
	return result
}

// withoutRefund is the outcome of voiding a label that is billed on scan.
func (c *Carrier) withoutRefund(label ledger.Entry) VoidResult {
	if c.scanned(label) {
		return VoidBilled
	}
	return NothingToRefund
}

// scanned reports whether any piece of the label has a physical event.
func (c *Carrier) scanned(label ledger.Entry) bool {
	return slices.ContainsFunc(label.TrackingNos(), func(no string) bool {
		return !Parcel{added: c.Handovers.EventsOf(no)}.ScannedAt().IsZero()
	})
}

// Billable reports whether an entry belongs on an invoice by now. A sandbox's sales never do, and neither does a void that had
// nothing to refund. The charge of such a void does once the label has been scanned.
func (c *Carrier) Billable(e ledger.Entry, charge ledger.Record) bool {
	return !charge.Sandbox && !e.NothingToRefund && (!charge.BilledOnScan || c.scanned(e))
}
