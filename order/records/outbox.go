package records

import (
	"context"
	"uuid"

	"waybill/carrier"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/query"
	"waybill/outbox/tracking"
	"waybill/storage/document"
)

// Outbox is the part of [outbox.Outbox] that an interface may use. Nothing in it changes anything.
type Outbox struct {
	*query.Reader

	Waiter interface {
		Wait(ctx context.Context, last accept.Answer) (accept.Answer, error)
	}
	Admission interface {
		Full(callerID string) bool
	}
	Unused interface {
		List(ctx context.Context, scope query.Scope, f tracking.Filter, page query.Page) ([]tracking.Unused, bool, error)
		Totals(ctx context.Context, scope query.Scope, f tracking.Filter) ([]tracking.Total, error)
	}
	Documents interface {
		Label(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (doc carrier.Document, voidState string, err error)
		Form(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error)
		Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error)
	}
}

// ReadOnly returns the part of an outbox that an interface may use.
func ReadOnly(box *outbox.Outbox) Outbox {
	return Outbox{Reader: box.Reader, Waiter: box.Waiter, Admission: box.Orders.Admission, Unused: box.Unused, Documents: box.Documents}
}
