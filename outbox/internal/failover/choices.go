// Package failover holds the choices of an order that has alternatives, as they are stored with its intent. It has
// no side effects. Package purchase decides when an order changes its choice.
package failover

import (
	"encoding/json/v2"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/machine"
)

// Choices is the content of label_intents.choices. It is nil for an order without alternatives or unlisted accounts.
// The list never changes its order after the first call, because late labels are matched by index.
type Choices struct {
	List    []Choice `json:"list"`
	Current int      `json:"current"`

	// Unranked is true until choices that are to be tried cheapest first have been quoted. Ranked is true afterwards.
	Unranked bool `json:"unranked"`
	Ranked   bool `json:"ranked,omitzero"`

	// PayerChecked is true if the order names a payer, and was accepted by a release that then requires one carrier.
	PayerChecked bool `json:"payer_checked,omitzero"`

	// MaxTransitDays is the transit time that ranking prefers to a lower price, or 0.
	MaxTransitDays int `json:"max_transit_days,omitzero"`

	// Unlisted names the accounts that the order's method does not offer it now, but may have offered it before a restore.
	Unlisted []string `json:"unlisted,omitempty"`
}

// Choice is an account and the shipment for it. The shipment stays encoded, so that the fields of a newer release
// survive when this release rewrites the list.
type Choice struct {
	Carrier string `json:"carrier"`
	Request string `json:"request"`

	// Cents and Currency are the choice's quote, and Unquoted says why it has none.
	Cents    int64          `json:"cents,omitzero"`
	Currency string         `json:"currency,omitzero"`
	Unquoted machine.Reason `json:"unquoted,omitzero"`

	// TransitDays is the quote's transit time, or 0 if it states none.
	TransitDays int `json:"transit_days,omitzero"`

	// These count the quotes that the carrier has throttled and failed. The next quote is due at RequoteAt.
	Throttles int       `json:"throttles,omitzero"`
	Failures  int       `json:"failures,omitzero"`
	RequoteAt time.Time `json:"requote_at,omitzero"`

	// Spent is the part of the choice's call budget that was used when the order last left it.
	Spent   int            `json:"spent,omitzero"`
	Strikes int            `json:"strikes,omitzero"`
	Dropped machine.Reason `json:"dropped,omitzero"`

	// Skipped is true for a dropped choice that [Choices.WithSkipped] has added.
	Skipped bool `json:"skipped,omitzero"`
}

// Summary returns the choice as the state machine and the timeline see it.
func (c *Choice) Summary() machine.Choice {
	var ship struct {
		Service string `json:"service"`
	}
	_ = json.Unmarshal([]byte(c.Request), &ship) // An unreadable request has no service, and is never sent.
	return machine.Choice{
		Carrier: c.Carrier, Service: ship.Service, Price: carrier.Money{Cents: c.Cents, Currency: c.Currency},
		Strikes: c.Strikes, Dropped: c.Dropped,
	}
}

// All returns List, or nil for an order without alternatives.
func (c *Choices) All() []Choice {
	if c == nil {
		return nil
	}
	return c.List
}

// Route returns the indexes of the eligible choices, in order of preference.
func (c *Choices) Route() []int {
	return machine.Route(columns.Values(c.List, func(s *Choice) machine.Choice { return machine.Choice{Strikes: s.Strikes, Dropped: s.Dropped} }))
}

// HasFallback reports whether a choice other than the current one is eligible.
func (c *Choices) HasFallback() bool {
	return slices.ContainsFunc(c.Route(), func(i int) bool { return i != c.Current })
}

// AtFirst reports whether the order would stay with its current choice, whatever state the other accounts are in.
func (c *Choices) AtFirst(p machine.Progress) bool {
	return !c.Unranked && len(c.Unpriced(p)) == 0 && slices.Index(c.Route(), c.Current) == 0
}

// CurrentDropped reports whether the current choice is no longer eligible.
func (c *Choices) CurrentDropped() bool { return c.List[c.Current].Dropped != "" }

// Clone returns a copy that can be changed.
func (c *Choices) Clone() *Choices {
	clone := *c
	clone.List = slices.Clone(c.List)
	return &clone
}

// Moved returns the choices after a move away from a choice at which the given number of calls was spent.
func (c *Choices) Moved(to, spent int) *Choices {
	next := c.Clone()
	next.List[c.Current].Spent, next.Current = spent, to
	return next
}

// Marked returns the choices after the current one has got a strike, or has been dropped for the given reason.
func (c *Choices) Marked(strike bool, dropped machine.Reason) *Choices {
	next := c.Clone()
	current := &next.List[next.Current]
	if current.Dropped = dropped; strike {
		current.Strikes++
	}
	return next
}

// RequestSQL selects the shipment of an intent i as an account gets it, given SQL for the account's id. It is NULL if the
// order does not name the account, or has been erased.
func RequestSQL(account string) string {
	return `CASE WHEN i.erased_at IS NOT NULL THEN NULL WHEN i.carrier = ` + account + ` THEN i.request::text ELSE (
		SELECT choice ->> 'request' FROM json_array_elements(i.choices -> 'list') AS choice WHERE choice ->> 'carrier' = ` + account + ` LIMIT 1
	) END`
}
