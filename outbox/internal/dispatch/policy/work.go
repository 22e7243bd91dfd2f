// Package policy decides whether a request may go to a carrier account now and, if not, what goes next.
// It is pure: an [Account] holds the account's state and budgets, and the time is a parameter.
//
// It decides only when a request is sent. The state machine and the lease decide whether it is safe.
//
// [Account.Health] only describes an account. These conditions hold purchases back:
//
//   - [Account.Tripped] blocks all but one trial at a time, each after a backoff. The trial is the least urgent order, and among
//     those the one least like the orders that failed.
//   - [Account.SetsAside] does the same to one kind of order, which has failed while others sold, or for which the carrier
//     refuses the account.
//   - [Account.TrialsOnly] adds faults and long throttles. It also limits retries while several orders are refused unclearly.
//   - [Account.Degraded] blocks last calls.
//   - Doubt above zero narrows the window to the rest of the doubt budget.
//
// [Account.InOutage] blocks nothing. It raises the alert, and starts the probes.
//
// Design decisions:
//
//   - The doubt budget is a leaky bucket, not a count of open reviews. At 400 labels a second, a fixed count would stop a healthy account
//     whenever its operator took a break. An account over its budget is reported as carrier_down, so callers and alerts need no new
//     state.
//   - An idle blind account starts with half of its doubt budget. If one wave could use all of it, no trial would fit into the first
//     hour, and a short outage would send orders to a dearer account for that long.
//   - A more urgent order takes a trial only if the carrier still quotes it, and it is either unlike all that failed or has been spared
//     five times. Only its purchase can then tell a bad batch from an outage. After the first sale, priorities apply again, because
//     a full recovery takes 80 sales.
//   - An order's last chargeable call waits for evidence, even beyond the five-minute backoff. Three calls cannot test an account for
//     hours, and a caller can end a wait but cannot undo a failure.
//   - With the default budget of 10, five orders in doubt trip the breaker. The budget refills, so trials send about 20 more orders to
//     review in the first hour, and 14 in each further hour. Each further service, destination or caller whose orders fail can add about
//     ten. A budget is earned back by 200 readable responses, so the default keeps an account selling while up to 5% of its
//     outcomes are unknown, and a budget of 40 does so up to 20%.
//   - A label that cannot be stored counts as a call in flight while its worker keeps trying. After a lock or a failover, the
//     account therefore continues by itself.
//   - Orders are told apart by service, destination and caller. If five orders in doubt have none of those in common, they trip the whole
//     account, whose other orders then wait up to five minutes for a trial.
package policy

import "time"

// Class is a rank in the order of service. The values are stored, and those of orders are also their
// priorities in label_intents and River.
type Class int16

// The classes, most urgent first.
const (
	Resolve    Class = iota // Lookups, searches, repeats of open calls, and manifests.
	High                    // Orders whose caller is waiting.
	Normal                  // Bulk orders.
	Low                     // Orders that may wait for all others.
	Background              // Voids and tracking.

	classes = iota
)

// Need is what work asks of an account. The values are stored.
type Need int16

// The needs.
const (
	Request  Need = iota // A request that buys nothing.
	Purchase             // An order's purchase.
	Retry                // The purchase of an order that has failed before.
	Repeat               // A purchase whose price is already reserved, because its earlier call is open.
	LastCall             // A retry after which the order would fail if the outcome were unknown again.
)

// SetAside is a flag on the need of a purchase whose kind of order fails. See [Account.Classify].
const SetAside Need = 8

// Needs lists the needs without the flag [SetAside].
var Needs = []Need{Request, Purchase, Retry, Repeat, LastCall}

// StoredNeeds lists every need that parked work can have.
var StoredNeeds = append([]Need{Purchase | SetAside, Retry | SetAside, Repeat | SetAside, LastCall | SetAside}, Needs...)

// Buys reports whether the work may send a purchase.
func (n Need) Buys() bool { return n != Request }

func (n Need) spends() bool { return n.Buys() && n&^SetAside != Repeat }

func (n Need) buysInTurn() bool { return n.Buys() && n&SetAside == 0 }

// Work is a job that wants to use an account.
type Work struct {
	Need   Need
	Class  Class
	Caller string
	Traits Traits

	// Since is when the work was ordered.
	Since time.Time

	// PriceClass groups the purchases that cost about the same. Quote is this one's price in minor units,
	// or 0 if it has no quote.
	PriceClass string
	Quote      int64
}

// Bulk reports whether the work is a purchase that nobody is waiting for.
func (w Work) Bulk() bool { return w.Need.Buys() && w.Class > High }

// Grant allows work to use an account.
type Grant struct {
	// Unmetered is true if the work uses no budget. The other fields are then empty.
	Unmetered bool

	// Slot is the earliest time for the work's first request.
	Slot time.Time

	// Reservation is nil unless the work counts towards a spend limit.
	Reservation *Reservation
}

// Reservation is the part of the spend limit that a purchase holds, in minor units.
type Reservation struct {
	// InFlight counts until the attempt ends, and InDoubt afterwards if its outcome is unknown.
	InFlight, InDoubt int64
}

// Reason says why work must wait. The values appear in the API.
type Reason string

// These reasons lie with the carrier or the account. An order with an alternative may leave for them.
const (
	Paused         Reason = "paused"
	SpendLimit     Reason = "spend_limit"
	OutOfFunds     Reason = "out_of_funds"
	BadCredentials Reason = "bad_credentials"
	Throttled      Reason = "throttled"
	CarrierDown    Reason = "carrier_down"
	NotConfigured  Reason = "not_configured"
)

// These reasons lie with Waybill's own queue. No order pays more because of them.
const (
	RequestLimit  Reason = "request_limit"
	PurchaseRate  Reason = "purchase_rate"
	Concurrency   Reason = "concurrency"
	SpendReserved Reason = "spend_reserved"
	Queued        Reason = "queued"
)
