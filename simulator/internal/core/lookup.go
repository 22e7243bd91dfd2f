package core

import (
	"slices"
	"time"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
)

// Keyed reports whether idempotency keys are honoured.
func (c *Carrier) Keyed() bool { return c.Injector.Current().Mode == fault.Keyed }

// Blind reports whether lookups are disabled.
func (c *Carrier) Blind() bool { return c.Injector.Current().Mode == fault.Blind }

// KeyExpired reports whether a key that was first used at the given time has left the key window.
func (c *Carrier) KeyExpired(used time.Time) bool {
	window := milliseconds(c.Injector.Current().KeyWindowMS)
	return window > 0 && c.Now().Sub(used) >= window
}

// ByKey returns the charge or void that a key is bound to, if the key is still honoured.
func (c *Carrier) ByKey(key string) (ledger.Record, bool) {
	record, found := c.Ledger.ByKey(key)
	return record, found && c.Keyed() && !c.KeyExpired(record.At)
}

// ByLabel returns the charge for a label that the dialect sold.
func (c *Carrier) ByLabel(dialect, id string) (ledger.Record, bool) {
	charge, found := c.Ledger.ByLabel(id)
	return charge, found && charge.Dialect == dialect
}

// Visible reports whether the lookup lag has passed since the charge.
func (c *Carrier) Visible(charge ledger.Record) bool {
	return c.Now().Sub(charge.At) >= milliseconds(c.Injector.Current().LookupLagMS)
}

// Lookup filters charges in place, keeping the visible ones of the dialect.
func (c *Carrier) Lookup(dialect string, charges ...ledger.Record) []ledger.Record {
	return slices.DeleteFunc(charges, func(r ledger.Record) bool { return r.Dialect != dialect || !c.Visible(r) })
}

// Search returns the dialect's visible charges with a reference. Unlike a lookup, it may miss them.
func (c *Carrier) Search(dialect, reference string) []ledger.Record {
	if c.Blind() || c.Injector.Misses() {
		return nil
	}
	return c.Lookup(dialect, c.Ledger.ByReference(reference)...)
}

// SearchRefused reports whether searches should get the dialect's response for an unlicensed account.
func (c *Carrier) SearchRefused() bool { return c.Injector.Current().SearchRefused }
