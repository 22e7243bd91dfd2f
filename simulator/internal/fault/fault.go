// Package fault defines the simulator's modes and faults, and decides which fault a purchase gets.
package fault

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Mode says which safeguards against a double purchase the carrier offers.
type Mode string

// Keyed supports idempotency keys and lookups, Lookup only lookups, and Blind neither.
const (
	Keyed  Mode = "keyed"
	Lookup Mode = "lookup"
	Blind  Mode = "blind"
)

// Fault is one way for a purchase to fail. Some also apply to manifests, tracking or voids.
type Fault string

// The faults.
const (
	Refuse            Fault = "refuse"
	RateLimited       Fault = "rate_limited"
	ErrorBeforeCharge Fault = "error_before_charge"
	ErrorAfterCharge  Fault = "error_after_charge"
	ResetBeforeCharge Fault = "reset_before_charge"
	ResetAfterCharge  Fault = "reset_after_charge"
	HangBeforeCharge  Fault = "hang_before_charge"
	HangAfterCharge   Fault = "hang_after_charge"
	Malformed         Fault = "malformed"
	Truncated         Fault = "truncated"
	WrongReference    Fault = "wrong_reference"
	NoTracking        Fault = "no_tracking"
	OverPrice         Fault = "over_price"

	// ChargeLate reports a timeout at once and charges after LateMS, so an early lookup misses it.
	ChargeLate Fault = "charge_late"

	// OutOfFunds and AccountRefused refuse the account, in each carrier's own way.
	OutOfFunds     Fault = "out_of_funds"
	AccountRefused Fault = "account_refused"

	// RefuseGeneric refuses the order without a specific error code.
	RefuseGeneric Fault = "refuse_generic"

	// UpstreamOutage reports that the system behind the API is down. It also applies to requests for rates.
	UpstreamOutage Fault = "upstream_outage"

	// UnexplainedOutage is an UpstreamOutage that an aggregator reports in the same way as a parcel that cannot be rated.
	UnexplainedOutage Fault = "unexplained_outage"

	// PaidButFailed charges for a label that is never made. Only the Easyship dialect has it.
	PaidButFailed Fault = "paid_but_failed"

	// MissingPieces charges for all pieces and omits the last from the response. A manifest leaves its last
	// parcel off.
	MissingPieces Fault = "missing_pieces"

	// Pending makes a manifest, but responds that it is in progress, where the dialect can.
	Pending Fault = "pending"

	// NothingToRefund treats a void as a carrier does that bills on scan. Only EasyPost and the reference protocol have it.
	NothingToRefund Fault = "nothing_to_refund"
)

var allFaults = []Fault{
	Refuse, RateLimited, ErrorBeforeCharge, ErrorAfterCharge, ResetBeforeCharge, ResetAfterCharge,
	HangBeforeCharge, HangAfterCharge, Malformed, Truncated, WrongReference, NoTracking, OverPrice,
	ChargeLate, OutOfFunds, AccountRefused, RefuseGeneric, PaidButFailed, MissingPieces, UpstreamOutage, UnexplainedOutage,
}

var trackFaults = []Fault{RateLimited, AccountRefused, ErrorBeforeCharge, ResetBeforeCharge, HangBeforeCharge}

var voidFaults = []Fault{Refuse, UpstreamOutage, NothingToRefund}

// For a manifest, "charge" means the creation of its forms.
var manifestFaults = append([]Fault{Refuse, ErrorAfterCharge, ResetAfterCharge, HangAfterCharge, MissingPieces, Pending}, trackFaults...)

// Rule injects a fault into purchases.
type Rule struct {
	Fault Fault `json:"fault"`

	// Probability is from 0 to 1. The zero value means 1.
	Probability float64 `json:"probability,omitzero"`

	// Count is the number of purchases left to fail. The zero value means all.
	Count int `json:"count,omitzero"`
}

// Faults is the body of PUT /_sim/faults. The first matching rule applies to each purchase.
type Faults struct {
	// Mode is left unchanged if empty.
	Mode Mode `json:"mode,omitzero"`

	// Each API call takes LatencyMS plus a uniformly random delay of up to LatencySpreadMS.
	LatencyMS       int `json:"latency_ms,omitzero"`
	LatencySpreadMS int `json:"latency_spread_ms,omitzero"`

	// Unavailable makes a gateway respond to every API call with status 503.
	Unavailable bool `json:"unavailable,omitzero"`

	// LookupLagMS is how old a charge must be before a lookup shows it.
	LookupLagMS int `json:"lookup_lag_ms,omitzero"`

	// SearchMiss is the probability, from 0 to 1, that a UPS or FedEx search misses a label that exists.
	SearchMiss float64 `json:"search_miss,omitzero"`

	// SearchRefused makes UPS and FedEx refuse searches, as they do for an unlicensed account.
	SearchRefused bool `json:"search_refused,omitzero"`

	// KeyWindowMS is how long a key is honoured. The zero value means forever.
	KeyWindowMS int `json:"key_window_ms,omitzero"`

	// LateMS is the delay of the fault charge_late.
	LateMS int `json:"late_ms,omitzero"`

	Rules []Rule `json:"rules,omitzero"`

	// ManifestRules and TrackRules apply to manifest and tracking requests as Rules do to purchases.
	ManifestRules []Rule `json:"manifest_rules,omitzero"`
	TrackRules    []Rule `json:"track_rules,omitzero"`

	// VoidRules apply to requests to void a live label.
	VoidRules []Rule `json:"void_rules,omitzero"`

	// FormSize splits a manifest into forms of this many parcels, where the dialect can. Zero means its default.
	FormSize int `json:"form_size,omitzero"`

	// TrackMiss is the probability, from 0 to 1, that tracking reports a parcel that exists as not found.
	TrackMiss float64 `json:"track_miss,omitzero"`
}

// Validate reports the first invalid field.
func (f Faults) Validate() error {
	if !slices.Contains([]Mode{"", Keyed, Lookup, Blind}, f.Mode) {
		return fmt.Errorf("mode %q is not one of keyed, lookup, blind", f.Mode)
	}
	if min(f.LatencyMS, f.LatencySpreadMS, f.LookupLagMS, f.KeyWindowMS, f.LateMS) < 0 {
		return fmt.Errorf("milliseconds must not be negative")
	}
	if !(f.SearchMiss >= 0 && f.SearchMiss <= 1) {
		return errors.New("search_miss is not from 0 to 1")
	}
	if !(f.TrackMiss >= 0 && f.TrackMiss <= 1) {
		return errors.New("track_miss is not from 0 to 1")
	}
	if f.FormSize < 0 {
		return errors.New("form_size is negative")
	}
	return cmp.Or(validateRules(f.Rules, allFaults), validateRules(f.ManifestRules, manifestFaults),
		validateRules(f.TrackRules, trackFaults), validateRules(f.VoidRules, voidFaults))
}

// clone returns a copy that shares no rules.
func (f Faults) clone() Faults {
	f.Rules, f.ManifestRules, f.TrackRules = slices.Clone(f.Rules), slices.Clone(f.ManifestRules), slices.Clone(f.TrackRules)
	f.VoidRules = slices.Clone(f.VoidRules)
	return f
}

func validateRules(rules []Rule, allowed []Fault) error {
	for _, r := range rules {
		switch {
		case !slices.Contains(allowed, r.Fault):
			return fmt.Errorf("fault %q is not one of %s", r.Fault, faultNames(allowed))
		case !(r.Probability >= 0 && r.Probability <= 1):
			return fmt.Errorf("probability of %s is not from 0 to 1", r.Fault)
		case r.Count < 0:
			return fmt.Errorf("count of %s is negative", r.Fault)
		}
	}
	return nil
}

func faultNames(faults []Fault) string {
	names := make([]string, len(faults))
	for i, f := range faults {
		names[i] = string(f)
	}
	return strings.Join(names, ", ")
}
