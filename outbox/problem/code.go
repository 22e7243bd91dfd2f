package problem

import (
	"maps"
	"net/http"
	"slices"
	"time"
)

// Code names a kind of problem; callers switch on it.
type Code string

// Every code a caller can meet.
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
	NotSettleable         Code = "not_settleable"
	DocumentPending       Code = "document_pending"
	DocumentExpired       Code = "document_expired"
	DocumentMissing       Code = "document_missing"
	OrderUnresolved       Code = "order_unresolved"
	OrderStopped          Code = "order_stopped"
	LabelArchived         Code = "label_archived"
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

type kind struct {
	status int
	title  string
}

// kinds is the one table from code to status. Saved responses have their own titles, in outbox/internal/intent.
var kinds = map[Code]kind{
	IdempotencyKeyMissing: {http.StatusBadRequest, "Idempotency-Key is missing"},
	IdempotencyKeyInvalid: {http.StatusBadRequest, "Idempotency-Key is not valid"},
	MalformedJSON:         {http.StatusBadRequest, "The body is not valid JSON"},
	InvalidRequest:        {http.StatusBadRequest, "The request is not valid"},
	Unauthenticated:       {http.StatusUnauthorized, "The API key is missing, unknown or revoked"},
	Forbidden:             {http.StatusForbidden, "The API key lacks the scope"},
	NotFound:              {http.StatusNotFound, "Not found"},
	MethodNotAllowed:      {http.StatusMethodNotAllowed, "Method not allowed"},
	RequestTimeout:        {http.StatusRequestTimeout, "The request took too long to arrive"},
	RequestInProgress:     {http.StatusConflict, "The first request with this key is still in progress"},
	PurchaseInDoubt:       {http.StatusConflict, "The purchase is in doubt"},
	ParcelAlreadyLabelled: {http.StatusConflict, "This parcel was already ordered with another key"},
	LabelVersionConflict:  {http.StatusConflict, "The previous label version is missing or unfinished"},
	NotSettleable:         {http.StatusConflict, "The intent cannot be settled"},
	DocumentPending:       {http.StatusConflict, "The label's document is still being fetched"},
	DocumentExpired:       {http.StatusGone, "The document has been deleted"},
	DocumentMissing:       {http.StatusInternalServerError, "The document is missing from object storage"},
	OrderUnresolved:       {http.StatusConflict, "The order has an unfinished purchase or void"},
	OrderStopped:          {http.StatusConflict, "The shop's order is stopped"},
	LabelArchived:         {http.StatusConflict, "The label is archived"},
	LabelsNotPrintable:    {http.StatusConflict, "Some labels cannot be printed"},
	ManifestBlocked:       {http.StatusConflict, "The account cannot be closed as requested"},
	PreconditionFailed:    {http.StatusPreconditionFailed, "The record has changed"},
	BodyTooLarge:          {http.StatusRequestEntityTooLarge, "The body is too large"},
	UnsupportedMediaType:  {http.StatusUnsupportedMediaType, "The body must be application/json"},
	IdempotencyKeyReused:  {http.StatusUnprocessableEntity, "The key was used with another body"},
	CarrierRejected:       {http.StatusUnprocessableEntity, "The carrier refused the shipment"},
	PreconditionRequired:  {http.StatusPreconditionRequired, "If-Match is missing"},
	RateLimited:           {http.StatusTooManyRequests, "Too many requests"},
	Internal:              {http.StatusInternalServerError, "Internal error"},
	CarrierUnavailable:    {http.StatusBadGateway, "The carrier could not be reached; nothing was bought"},
	Overloaded:            {http.StatusServiceUnavailable, "Overloaded"},
	Unavailable:           {http.StatusServiceUnavailable, "Temporarily unavailable"},
}

// retryDelays has the codes that are never final, and how long a caller should wait before it repeats the request. An order in doubt
// may wait for an operator, so its delay is longer.
var retryDelays = map[Code]time.Duration{
	RequestTimeout:    time.Second,
	RequestInProgress: time.Second,
	DocumentPending:   time.Second,
	RateLimited:       time.Second,
	Internal:          time.Second,
	Overloaded:        time.Second,
	Unavailable:       time.Second,
	PurchaseInDoubt:   30 * time.Second,
	OrderUnresolved:   30 * time.Second,
}

// RetryDelay returns how long a caller should wait before it repeats the request, or 0 if the code is usually final.
func (c Code) RetryDelay() time.Duration { return retryDelays[c] }

// Codes lists every code, in no particular order.
func Codes() []Code { return slices.Collect(maps.Keys(kinds)) }
