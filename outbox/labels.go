package outbox

import (
	"context"

	"github.com/google/uuid"

	"waybill/internal/operations/archive"
	"waybill/outbox/internal/revise"
	"waybill/outbox/internal/void"
)

type (
	// Change sets a label's Held, Note, CustomReference or WeightG, or requests its Void. Nil fields are left unchanged.
	Change = revise.Change
	// Condition lists the revisions at which a label may be changed. Nil allows any, and an empty list allows none.
	Condition = revise.Condition
)

// The states of a label's void.
const (
	VoidNone      = void.None
	VoidRequested = void.Requested
	VoidVoided    = void.Voided
	VoidRefused   = void.Refused
	VoidInDoubt   = void.InDoubt
)

var (
	// ErrRevised means that the label is not at a revision that the change names.
	ErrRevised = revise.ErrRevised

	// ErrArchived means that a label is archived, and can no longer be changed.
	ErrArchived = revise.ErrArchived

	// ErrArchiveUnavailable means that a request needs the archive, which could not be read. It comes with ErrUnavailable.
	ErrArchiveUnavailable = archive.ErrUnavailable
)

// Revise changes one of the caller's labels, and returns it as it then is. A change raises the label's revision by
// one, unless it has no effect. A repeat of a successful change therefore succeeds too, although the revision that
// it names has passed.
//
// A void request is recorded in the audit log, under the caller's name unless [WithActor] gives another.
//
// The errors are ErrNotFound, also for another caller's label; ErrArchived; ErrRevised, which comes with the
// unchanged label; and ErrUnavailable, after which the change may or may not have been made.
func (o *Outbox) Revise(ctx context.Context, callerID string, id uuid.UUID, change Change, when Condition) (Label, error) {
	return o.revisions().Revise(ctx, callerID, id, change, when)
}

func (o *Outbox) revisions() revise.Service {
	return revise.Service{Txn: o.txn, River: o.river, Conns: o.changes, Reader: o.Reader}
}
