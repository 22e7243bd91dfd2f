package core

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"hash/crc32"
	"maps"
	"net/http"
	"strings"

	"waybill/simulator/internal/ledger"
)

// Dialect describes how one carrier's API responds to a purchase.
type Dialect struct {
	// Name is stored with each charge. It is empty for the reference protocol.
	Name string

	// Status and Label make a successful response.
	Status int
	Label  func(r *http.Request, charge ledger.Record) any

	// Failures holds a response for each failure that the dialect can have.
	Failures Failures

	// AssignIDs, if set, converts the label id and tracking number to the carrier's format.
	AssignIDs func(*ledger.Record)

	// Paths locates the addresses in Purchase.Request. If nil, Purchase.Order must be complete, and its
	// destination is not checked.
	Paths *Paths

	// StreetOnly refuses PO boxes and military addresses.
	StreetOnly bool

	// CustomsOptional sells an export without a declaration, because the sender may bring its own invoice.
	CustomsOptional bool

	// CanFailAfterPayment enables the fault paid_but_failed.
	CanFailAfterPayment bool
}

// Failure is a reason to respond without a label.
type Failure int

// The failures.
const (
	Undeliverable  Failure = iota // the address is refused permanently
	Refused                       // the order is refused without a specific code
	OutOfFunds                    // the account cannot pay
	AccountRefused                // the account is suspended
	RateLimited                   // Retry-After is already set
	TimedOut                      // the charge may still be made
	KeyMismatch                   // the key was used for another request
	AlreadySold                   // the shipment can be bought only once
	Internal                      // the outcome is unknown
	Outage                        // the system behind the API is down
	Unrated                       // an aggregator got no rate from its carrier, and does not say why
)

// These error messages are the same in every dialect.
const (
	RefusedMessage        = "The phone number is invalid."
	OutageMessage         = "The carrier is not responding. Try again later."
	UnratedMessage        = "Unable to complete the request."
	OutOfFundsMessage     = "The payment failed."
	AccountRefusedMessage = "The account cannot buy labels."
)

// Failures maps failures to responses.
type Failures map[Failure]http.HandlerFunc

// WithFailure returns a copy of the dialect that responds differently to one failure.
func (d Dialect) WithFailure(f Failure, respond http.HandlerFunc) Dialect {
	d.Failures = maps.Clone(d.Failures)
	d.Failures[f] = respond
	return d
}

// Unstored returns a copy of the dialect for a sandbox that keeps no labels. Its charges are in the ledger under another
// name, so that the dialect's lookups, reprints and tracking do not find them.
func (d Dialect) Unstored() Dialect {
	d.Name += "-sandbox"
	return d
}

func (p Purchase) fail(w http.ResponseWriter, r *http.Request, f Failure) {
	p.Dialect.Failures.respond(w, r, f)
}

func (failures Failures) respond(w http.ResponseWriter, r *http.Request, f Failure) {
	if f == Unrated && failures[f] == nil {
		f = Internal // The dialect is not an aggregator's.
	}
	if respond := failures[f]; respond != nil {
		respond(w, r)
	}
}

// assignIDs sets the tracking number and label id. The sequence number makes them unique in one
// ledger, and the hash makes them differ between ledgers.
func (d Dialect) assignIDs(r *ledger.Record) {
	sum := sha256.Sum256(fmt.Append(nil, r.Seq, r.Reference, r.At.UnixNano()))
	suffix := base32.StdEncoding.EncodeToString(sum[:5])[:6]
	r.TrackingNo = fmt.Sprintf("SIM%09d%s", r.Seq, suffix)
	if n := len(r.Order.Pieces); n > 0 {
		numbers := make([]string, n)
		for i := range numbers {
			numbers[i] = fmt.Sprintf("SIM%09d%s%02d", r.Seq, suffix[:4], i+1)
		}
		r.TrackingNo, r.OtherPieces = numbers[0], strings.Join(numbers[1:], " ")
	}
	r.LabelID = "lbl_" + r.TrackingNo[3:]
	if d.AssignIDs != nil {
		d.AssignIDs(r)
	}
}

// TrackingNoAsID is an AssignIDs for carriers that identify a label by its tracking number.
func TrackingNoAsID(r *ledger.Record) { r.LabelID = r.TrackingNo }

// NumericID returns an AssignIDs for label ids that consist of a prefix and digits.
func NumericID(prefix string) func(*ledger.Record) {
	return func(r *ledger.Record) {
		r.LabelID = fmt.Sprintf("%s%d%05d", prefix, r.Seq, crc32.ChecksumIEEE([]byte(r.TrackingNo))%100_000)
	}
}
