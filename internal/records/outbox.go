package records

import (
	"context"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/document"
	"waybill/outbox"
)

// Outbox is the part of [outbox.Outbox] that an interface may use. None of its methods changes anything.
type Outbox interface {
	Intent(ctx context.Context, callerID string, id uuid.UUID) (outbox.Intent, error)
	IntentByKey(ctx context.Context, callerID, key string) (outbox.Intent, error)
	Intents(ctx context.Context, callerID string, f outbox.IntentFilter, page outbox.Page) ([]outbox.Intent, bool, error)
	AnyIntent(ctx context.Context, id uuid.UUID) (outbox.Intent, error)
	AnyIntents(ctx context.Context, f outbox.IntentFilter, page outbox.Page) ([]outbox.Intent, bool, error)
	Timeline(ctx context.Context, callerID string, id uuid.UUID) ([]outbox.TimelineEntry, error)
	Wait(ctx context.Context, last outbox.Answer) (outbox.Answer, error)
	Full(callerID string) bool

	Label(ctx context.Context, callerID string, id uuid.UUID) (outbox.Label, error)
	Labels(ctx context.Context, callerID string, f outbox.LabelFilter, page outbox.Page) ([]outbox.Label, bool, error)
	AnyLabel(ctx context.Context, id uuid.UUID) (outbox.Label, error)
	AllDiscardedLabels(ctx context.Context, f outbox.LabelFilter, page outbox.Page) ([]outbox.Label, bool, error)
	LabelTracking(ctx context.Context, callerID string, id uuid.UUID) (outbox.LabelTracking, error)
	UnusedLabels(ctx context.Context, scope outbox.Scope, f outbox.UnusedFilter, page outbox.Page) ([]outbox.UnusedLabel, bool, error)
	UnusedTotals(ctx context.Context, scope outbox.Scope, f outbox.UnusedFilter) ([]outbox.UnusedTotal, error)

	Document(ctx context.Context, callerID string, labelID uuid.UUID) (carrier.Document, error)
	Download(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (doc carrier.Document, voidState string, err error)
	Form(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error)
	Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error)
}
