package client

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Every error from a Client matches exactly one of these with errors.Is. Repeating a call is always safe.
var (
	// ErrRefused means that the request failed permanently. The Code says what to change.
	ErrRefused = errors.New("refused")

	// ErrInDoubt means that the carrier may have sold the label. Repeat the call later. Until it is
	// settled, do not order the parcel with another key or from another carrier.
	ErrInDoubt = errors.New("in doubt")

	// ErrAgain means that the result is unknown: Waybill was unreachable, has not finished, or did not
	// accept the API key. The request may have been applied. Repeat the call.
	ErrAgain = errors.New("not known yet")
)

// Code identifies a problem. It implements error, for errors.Is(err, client.CarrierRejected).
type Code string

// Error returns the code.
func (c Code) Error() string { return string(c) }

// The API's problem codes. Unknown codes count as ErrAgain.
const (
	IdempotencyKeyMissing Code = "idempotency_key_missing"
	IdempotencyKeyInvalid Code = "idempotency_key_invalid"
	MalformedJSON         Code = "malformed_json"
	InvalidRequest        Code = "invalid_request"
	Unauthenticated       Code = "unauthenticated"
	Forbidden             Code = "forbidden"
	NotFound              Code = "not_found"
	MethodNotAllowed      Code = "method_not_allowed"
	RequestTimeout        Code = "request_timeout"
	RequestInProgress     Code = "request_in_progress"
	PurchaseInDoubt       Code = "purchase_in_doubt"
	ParcelAlreadyLabelled Code = "parcel_already_labelled"
	LabelVersionConflict  Code = "label_version_conflict"
	OrderStopped          Code = "order_stopped"
	NotSettleable         Code = "not_settleable"
	DocumentPending       Code = "document_pending"
	DocumentExpired       Code = "document_expired"
	DocumentMissing       Code = "document_missing"
	LabelArchived         Code = "label_archived"
	OrderUnresolved       Code = "order_unresolved"
	LabelsNotPrintable    Code = "labels_not_printable"
	ManifestBlocked       Code = "manifest_blocked"
	PreconditionFailed    Code = "precondition_failed"
	BodyTooLarge          Code = "body_too_large"
	UnsupportedMediaType  Code = "unsupported_media_type"
	IdempotencyKeyReused  Code = "idempotency_key_reused"
	CarrierRejected       Code = "carrier_rejected"
	PreconditionRequired  Code = "precondition_required"
	RateLimited           Code = "rate_limited"
	Internal              Code = "internal"
	CarrierUnavailable    Code = "carrier_unavailable"
	Overloaded            Code = "overloaded"
	Unavailable           Code = "unavailable"
)

// meaning classifies an error code.
type meaning struct {
	// class is one of the three errors above.
	class error

	// ofOrder, if set, replaces class when the request was an order.
	ofOrder error

	// passes is true if the error is temporary, so that the client retries.
	passes bool
}

// meanings classifies every known code.
var meanings = map[Code]meaning{
	MalformedJSON:         {class: ErrRefused},
	InvalidRequest:        {class: ErrRefused},
	ParcelAlreadyLabelled: {class: ErrRefused},
	LabelVersionConflict:  {class: ErrRefused},
	OrderStopped:          {class: ErrRefused},
	NotSettleable:         {class: ErrRefused},
	DocumentExpired:       {class: ErrRefused},
	DocumentMissing:       {class: ErrRefused},
	LabelArchived:         {class: ErrRefused},
	OrderUnresolved:       {class: ErrRefused},
	ManifestBlocked:       {class: ErrRefused},
	LabelsNotPrintable:    {class: ErrRefused},
	PreconditionFailed:    {class: ErrRefused},
	PreconditionRequired:  {class: ErrRefused},
	BodyTooLarge:          {class: ErrRefused},
	IdempotencyKeyReused:  {class: ErrRefused},
	CarrierRejected:       {class: ErrRefused},
	CarrierUnavailable:    {class: ErrRefused},

	// These refusals come before the order is read, so an earlier attempt may still have bought the label.
	Unauthenticated:      {class: ErrAgain},
	Forbidden:            {class: ErrAgain},
	MethodNotAllowed:     {class: ErrAgain},
	UnsupportedMediaType: {class: ErrAgain},

	// The client always sends an order with a valid path and key. These codes therefore mean that a proxy changed the
	// request, and an earlier attempt may have arrived intact.
	IdempotencyKeyMissing: {class: ErrRefused, ofOrder: ErrAgain},
	IdempotencyKeyInvalid: {class: ErrRefused, ofOrder: ErrAgain},
	NotFound:              {class: ErrRefused, ofOrder: ErrAgain},

	PurchaseInDoubt: {class: ErrInDoubt, passes: true},

	RequestTimeout:    {class: ErrAgain, passes: true},
	RequestInProgress: {class: ErrAgain, passes: true},
	DocumentPending:   {class: ErrAgain, passes: true},
	RateLimited:       {class: ErrAgain, passes: true},
	Internal:          {class: ErrAgain, passes: true},
	Overloaded:        {class: ErrAgain, passes: true},
	Unavailable:       {class: ErrAgain, passes: true},
}

// Problem is an RFC 9457 error response.
type Problem struct {
	Type   string `json:"type"`
	Code   Code   `json:"code"`
	Title  string `json:"title"`
	Status int    `json:"status"`

	// Detail gives the cause and remedy, for people.
	Detail string `json:"detail"`

	// Instance is the request id in Waybill's log.
	Instance string `json:"instance"`

	// IntentID is the related intent, if it belongs to the caller.
	IntentID string `json:"intent_id,omitzero"`

	// Errors lists the invalid fields.
	Errors []FieldError `json:"errors,omitzero"`

	// CarrierCode and CarrierMessage are the error that the carrier reported.
	CarrierCode    string `json:"carrier_code,omitzero"`
	CarrierMessage string `json:"carrier_message,omitzero"`

	// Reason says why an order ended, such as "cancelled", or why it is waiting, such as "carrier_down".
	Reason string `json:"reason,omitzero"`

	// Unprintable lists the labels that made [Client.Print] fail.
	Unprintable []Unprintable `json:"unprintable,omitzero"`

	// StoppedLabels lists the labels that must not ship and that keep a carrier's whole day from being closed.
	StoppedLabels []StoppedLabel `json:"stopped_labels,omitzero"`

	// DocURL is the path of the page on the Waybill server that explains Code. The final response to an order has none.
	DocURL string `json:"doc_url,omitzero"`
}

// FieldError describes one invalid field.
type FieldError struct {
	// Pointer is a JSON pointer such as /ship_to/city, or empty for the whole request.
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

// Error is the type of every error from a Client, for errors.As. Problem is the last error response;
// its Code is empty if there was none.
type Error struct {
	Problem

	// RetryAfter is the delay that Waybill requested, or 0.
	RetryAfter time.Duration

	// Err is the network or context error, if any.
	Err error

	// ofOrder is true if the request was an order.
	ofOrder bool
}

// Error describes the problem in one line.
func (e *Error) Error() string {
	var parts []string
	if e.Code != "" {
		parts = append(parts, string(e.Code)+": "+e.Detail)
	}
	for _, field := range e.Errors {
		parts = append(parts, strings.TrimSpace(field.Pointer+" "+field.Detail))
	}
	if e.CarrierCode != "" || e.CarrierMessage != "" {
		parts = append(parts, strings.TrimSpace("the carrier said "+e.CarrierCode+" "+e.CarrierMessage))
	}
	if e.Err != nil {
		parts = append(parts, e.Err.Error())
	}
	return strings.Join(parts, "; ")
}

// Is reports whether target is the error's class: [ErrRefused], [ErrInDoubt] or [ErrAgain].
func (e *Error) Is(target error) bool {
	m := e.meaning()
	if e.ofOrder && m.ofOrder != nil {
		return target == m.ofOrder
	}
	return target == m.class
}

// Unwrap returns the Code and Err.
func (e *Error) Unwrap() []error {
	var causes []error
	if e.Code != "" {
		causes = append(causes, e.Code)
	}
	if e.Err != nil {
		causes = append(causes, e.Err)
	}
	return causes
}

// meaning classifies the error by its code or, if the code is missing or unknown, by its HTTP status.
func (e *Error) meaning() meaning {
	if known, ok := meanings[e.Code]; ok {
		return known
	}
	passes := e.Status < 300 || e.Status >= 500 || e.Status == http.StatusRequestTimeout || e.Status == http.StatusTooManyRequests
	return meaning{class: ErrAgain, passes: passes}
}

// refusal returns the error for a request that the client refuses without asking Waybill.
func refusal(doing string, code Code, detail string) error {
	return fmt.Errorf("%s: %w", doing, &Error{Code: code, Detail: detail})
}

// unsendable returns the error for a request that could not be encoded, and was never sent.
func unsendable(doing string, err error) error {
	return fmt.Errorf("%s: %w", doing, &Error{Problem: Problem{Code: InvalidRequest, Detail: "The request cannot be sent."}, Err: err})
}
