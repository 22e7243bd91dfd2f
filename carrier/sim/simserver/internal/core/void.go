package core

import (
	"go.uber.org/zap"

	"waybill/carrier/sim/simserver/internal/ledger"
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
)

// Void refunds a label. The key may be empty. A replay with the same key returns Voided again.
func (c *Carrier) Void(labelID, key string) VoidResult {
	result, _, _ := c.flights.Do("void "+labelID, func() (any, error) { return c.void(labelID, key), nil })
	return result.(VoidResult)
}

func (c *Carrier) void(labelID, key string) VoidResult {
	digest := Digest([]byte("void " + labelID))
	previous, replay := c.ByKey(key)
	charge, found := c.Ledger.ByLabel(labelID)
	switch {
	case replay && previous.Digest != digest:
		return VoidKeyMismatch
	case replay:
		return Voided
	case !found:
		return VoidNotFound
	case charge.Voided:
		return AlreadyVoided
	}
	entry := charge.Entry
	entry.Kind, entry.CarrierKey, entry.At = ledger.Void, key, c.Now().UTC()
	if _, err := c.Ledger.Append(ledger.Record{Entry: entry, Digest: digest}, nil); err != nil {
		c.Logger.Error("void is not in the ledger", zap.Error(err))
		return VoidFailed
	}
	return Voided
}
