package record

import "time"

// Account is a carrier account's limits, and its simulator's records.
type Account struct {
	Name string `json:"name"`

	// Blind is true if the account has neither keys nor lookups.
	Blind bool `json:"blind,omitzero"`

	// RequestsPerMinute is 0 if there is no limit.
	RequestsPerMinute int `json:"requests_per_minute"`

	// SpendLimit is the daily limit in cents, or 0. It applies until LimitRaised, if that is set.
	SpendLimit  int64     `json:"spend_limit"`
	LimitRaised time.Time `json:"limit_raised,omitzero"`

	// UnusedAfterSeconds is when a label without a scan counts as unused, or 0 if the account is not tracked.
	UnusedAfterSeconds int `json:"unused_after_seconds,omitzero"`

	Incidents []Incident `json:"incidents"`
	Forms     []Form     `json:"forms"`
	Ledger    []Entry    `json:"ledger"`

	// Requests are sorted by arrival.
	Requests []Request `json:"requests"`

	Books Books `json:"books"`
}

// Outage is the name of an incident that must take its account down, and from which the account must recover during the day.
const Outage = "outage"

// Incident is a period in which an account could sell nothing.
type Incident struct {
	Name string    `json:"name"`
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// The kinds of ledger entries.
const (
	Charge = "charge"
	Void   = "void"
)

// Entry is a line of the simulator's ledger file.
type Entry struct {
	Kind       string    `json:"kind"`
	At         time.Time `json:"at"`
	Reference  string    `json:"reference"`
	LabelID    string    `json:"label_id"`
	TrackingNo string    `json:"tracking_no"`
	Cents      int64     `json:"amount_cents"`

	// OtherPieces has the tracking numbers after the first, separated by spaces.
	OtherPieces string `json:"other_pieces,omitzero"`

	// Order is the shipment that a charge was for, in the reference protocol's format.
	Order map[string]any `json:"order,omitzero"`
}

// Service returns the service that was charged for.
func (e Entry) Service() string {
	service, _ := e.Order["service"].(string)
	return service
}

// The routes of the reference protocol that the checks distinguish.
const (
	Purchase = "POST /labels"
	Quote    = "POST /rates"
	Voiding  = "POST /labels/{id}/void"
)

// Request is a line of the simulator's request log.
type Request struct {
	At        time.Time `json:"at"`
	Ended     time.Time `json:"ended"`
	Route     string    `json:"route"`
	Status    int       `json:"status"`
	Reference string    `json:"reference,omitzero"`
	Fault     string    `json:"fault,omitzero"`
}

// Books are the totals of an account's reconciliation report, in cents.
type Books struct {
	Approved int64 `json:"approved"`
	Held     int64 `json:"held"`
	Accrued  int64 `json:"accrued"`
}

// Charged returns the sum of the charges before a time. Like the spend limit, it ignores voids.
func (a *Account) Charged(before time.Time) (cents int64) {
	for _, e := range a.Ledger {
		if e.Kind == Charge && e.At.Before(before) {
			cents += e.Cents
		}
	}
	return cents
}

// Net returns charges less refunds.
func (a *Account) Net() (cents int64) {
	for _, e := range a.Ledger {
		if e.Kind == Void {
			cents -= e.Cents
		} else {
			cents += e.Cents
		}
	}
	return cents
}
