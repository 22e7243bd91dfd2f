// Package record is the evidence of one warehouse day: what callers asked for, what Waybill reported
// through its API, and what the carriers logged. It shares no type with the service.
package record

import (
	"fmt"
	"time"
)

// Day is everything that the checks and the chart read. All times come from one machine's clock.
type Day struct {
	Seed  uint64    `json:"seed"`
	Start time.Time `json:"start"`

	// Close is when the last activity ended and all faults were removed.
	Close time.Time `json:"close"`

	Accounts []*Account `json:"accounts"`

	// Orders are those that the API accepted.
	Orders []*Order `json:"orders"`

	Prints    []Print    `json:"prints"`
	Manifests []Manifest `json:"manifests"`

	// Received holds the types of the events that reached the webhook receiver, by intent id.
	Received map[string][]string `json:"received"`

	// Kills are the times at which a worker was killed.
	Kills []time.Time `json:"kills"`

	// Samples list the pending intents every few seconds of the day.
	Samples []Sample `json:"samples"`

	// Leftovers are the intents that were still unfinished when work came to rest, before the operator acted.
	Leftovers Sample `json:"leftovers"`

	// Notes are remarks for the summary, such as a feature that the programs under test refused.
	Notes []string `json:"notes"`
}

// Sample is a list of intents as the API showed them at one time.
type Sample struct {
	At      time.Time `json:"at"`
	Intents []Intent  `json:"intents"`
}

// Account returns the account with that name, or nil.
func (d *Day) Account(name string) *Account {
	for _, a := range d.Accounts {
		if a.Name == name {
			return a
		}
	}
	return nil
}

// Sale is a charge in an account's ledger.
type Sale struct {
	Entry
	Account *Account
	Voided  bool

	// VoidedAt is the time of the void, if there is one.
	VoidedAt time.Time
}

// Sales returns all carriers' charges by reference.
func (d *Day) Sales() map[string][]Sale {
	sales := map[string][]Sale{}
	for _, a := range d.Accounts {
		voids := map[string]time.Time{}
		for _, e := range a.Ledger {
			if e.Kind == Void {
				voids[e.TrackingNo] = e.At
			}
		}
		for _, e := range a.Ledger {
			if e.Kind == Charge {
				at, voided := voids[e.TrackingNo]
				sales[e.Reference] = append(sales[e.Reference], Sale{e, a, voided, at})
			}
		}
	}
	return sales
}

// Clock formats a time as seconds since the start of the day.
func (d *Day) Clock(t time.Time) string { return fmt.Sprintf("%.1f s", t.Sub(d.Start).Seconds()) }

// Money formats cents as a decimal. All accounts use one currency.
func Money(cents int64) string { return fmt.Sprintf("%.2f", float64(cents)/100) }
