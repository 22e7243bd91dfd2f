package simulator

import (
	"waybill/simulator/internal/core"
	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
)

type (
	// Config describes one carrier account and its initial behaviour. LedgerPath and Now are required.
	Config = core.Config
	// Entry is a charge or a void in the ledger.
	Entry = ledger.Entry
	// Manifest is an end-of-day form in the ledger.
	Manifest = ledger.Manifest
	// Kind is the type of an entry.
	Kind = ledger.Kind
	// Faults is the body of PUT /_sim/faults.
	Faults = fault.Faults
	// Rule injects a fault into purchases.
	Rule = fault.Rule
	// Fault is one way for a purchase to fail.
	Fault = fault.Fault
	// Mode says which safeguards against a double purchase the carrier offers.
	Mode = fault.Mode
)

// The kinds of entries.
const (
	Charge = ledger.Charge
	Void   = ledger.Void
)

// Keyed supports idempotency keys and lookups, Lookup only lookups, and Blind neither.
const (
	Keyed  = fault.Keyed
	Lookup = fault.Lookup
	Blind  = fault.Blind
)

// The faults. simulator/README.md lists which of them charge.
const (
	Refuse            = fault.Refuse
	RateLimited       = fault.RateLimited
	ErrorBeforeCharge = fault.ErrorBeforeCharge
	ErrorAfterCharge  = fault.ErrorAfterCharge
	ResetBeforeCharge = fault.ResetBeforeCharge
	ResetAfterCharge  = fault.ResetAfterCharge
	HangBeforeCharge  = fault.HangBeforeCharge
	HangAfterCharge   = fault.HangAfterCharge
	Malformed         = fault.Malformed
	Truncated         = fault.Truncated
	WrongReference    = fault.WrongReference
	NoTracking        = fault.NoTracking
	OverPrice         = fault.OverPrice
	ChargeLate        = fault.ChargeLate
	OutOfFunds        = fault.OutOfFunds
	AccountRefused    = fault.AccountRefused
	RefuseGeneric     = fault.RefuseGeneric
	UpstreamOutage    = fault.UpstreamOutage
	UnexplainedOutage = fault.UnexplainedOutage
	PaidButFailed     = fault.PaidButFailed
	MissingPieces     = fault.MissingPieces
	NothingToRefund   = fault.NothingToRefund
	Pending           = fault.Pending
)
