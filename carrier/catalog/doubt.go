package catalog

import (
	"cmp"
	"errors"
	"time"

	"waybill/carrier"
)

const (
	// minDoubtBudget lets an idle blind account start with five purchases, all of which can be lost.
	minDoubtBudget = 10

	defaultShipAnywayAfter = time.Minute

	// minShipAnywayAfter leaves time for three searches.
	minShipAnywayAfter = 10 * time.Second
)

// ShipAnyway lets a blind account buy a label again although the first may have been charged.
type ShipAnyway struct {
	// After is how long searches must have found nothing.
	After time.Duration `yaml:"after"`

	// DailyLimitCents bounds the estimated price of the calls that are given up in one day.
	DailyLimitCents int64 `yaml:"daily_limit_cents"`
}

// settings checks the block and fills in its default. A missing block is the zero value.
func (s *ShipAnyway) settings(caps carrier.Capabilities) (ShipAnyway, error) {
	if s == nil {
		return ShipAnyway{}, nil
	}
	var c checklist
	blind := caps.Key == nil && caps.Lookup == nil
	c.require(blind, "ship_anyway: is only for class blind. This account resolves a lost response without risk, so remove the field")
	c.require(!blind || caps.Search != nil, "ship_anyway: needs a search, to void the first label if it appears. "+
		"At UPS, remove the option search. At FedEx, set tracking_client_id and its secret")
	c.require(s.DailyLimitCents > 0, "ship_anyway: daily_limit_cents: is needed. It is the most that second charges may cost in a day, such as 20000")
	c.require(s.After == 0 || s.After >= minShipAnywayAfter, "ship_anyway: after: must be at least %s, but is %s", minShipAnywayAfter, s.After)
	return ShipAnyway{After: cmp.Or(s.After, defaultShipAnywayAfter), DailyLimitCents: s.DailyLimitCents}, errors.Join(c.errs...)
}
