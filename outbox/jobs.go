package outbox

import (
	"log/slog"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/void"
)

// EventType names an event that callers' endpoints can receive.
type EventType string

// The events report how an intent has ended, the result of a void, and a parcel's first scan.
const (
	IntentPurchased EventType = "intent.purchased"
	IntentRejected  EventType = "intent.rejected"
	IntentFailed    EventType = "intent.failed"
	IntentInDoubt   EventType = "intent.in_doubt" // sent only if the intent needs manual review
	LabelVoided     EventType = void.EventVoided
	VoidWasRefused  EventType = void.EventRefused
	VoidIsInDoubt   EventType = void.EventInDoubt
	LabelScanned    EventType = events.Scanned // sent only to endpoints that name it
)

// These events report a change of the delivery status. They are sent only to endpoints that name them.
const (
	TrackingInTransit      = events.TrackingPrefix + EventType(carrier.StatusInTransit)
	TrackingOutForDelivery = events.TrackingPrefix + EventType(carrier.StatusOutForDelivery)
	TrackingDelivered      = events.TrackingPrefix + EventType(carrier.StatusDelivered)
	TrackingException      = events.TrackingPrefix + EventType(carrier.StatusException)
	TrackingReturned       = events.TrackingPrefix + EventType(carrier.StatusReturned)
)

// EventTypes lists all event types.
var EventTypes = []EventType{
	IntentPurchased, IntentRejected, IntentFailed, IntentInDoubt, LabelVoided, VoidWasRefused, VoidIsInDoubt, LabelScanned,
	TrackingInTransit, TrackingOutForDelivery, TrackingDelivered, TrackingException, TrackingReturned,
}

// The arguments of the outbox's River jobs.
type (
	// BuyLabel is the job of an unfinished intent.
	BuyLabel = jobs.BuyLabel
	// FetchDocument is the job of a label that was sold without its document.
	FetchDocument = jobs.FetchDocument
	// VoidLabel is the job of a label whose void is requested.
	VoidLabel = jobs.VoidLabel
	// SearchLabel is the job of a search whose next step is due.
	SearchLabel = jobs.SearchLabel
	// SendManifest is the job of a manifest's batch whose next step is due.
	SendManifest = jobs.SendManifest
	// TrackLabels is the job of an account that has labels to track.
	TrackLabels = jobs.TrackLabels
	// SendEvents is the job of a webhook endpoint with due deliveries.
	SendEvents = jobs.SendEvents
)

// The River queues of manifests and tracking, searches, purchases and webhook deliveries.
const (
	HandoverQueue = jobs.HandoverQueue
	SearchQueue   = jobs.SearchQueue
	SharedQueue   = jobs.SharedQueue
	SendQueue     = jobs.SendQueue
)

// Queue returns a carrier's own queue, for its documents, voids and released purchases.
func Queue(carrierName string) string { return jobs.Queue(carrierName) }

// RiverLogger adapts a zap logger for River.
func RiverLogger(logger *zap.Logger) *slog.Logger { return jobs.Logger(logger) }
