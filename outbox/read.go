package outbox

import (
	"context"
	"fmt"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// Every read names the caller in its WHERE: another caller's row is not there. AnyIntent and AllIntents
// do not: they are for operators. Every read ends, even if the server has vanished without a word.

const intentColumns = `
	i.intent_id, i.caller_id, i.order_id, i.parcel_no, i.label_version, i.carrier, i.reference, i.state,
	coalesce(i.settled_by, ''), i.attempts, i.calls,
	coalesce(i.label_id, '00000000-0000-0000-0000-000000000000'),
	coalesce(i.carrier_code, ''), coalesce(i.carrier_message, ''), i.created_at, i.finished_at`

// Intent returns one of the caller's intents, or ErrNotFound.
func (o *Outbox) Intent(ctx context.Context, callerID string, id uuid.UUID) (Intent, error) {
	return o.intent(ctx, `
		SELECT `+intentColumns+` FROM label_intents AS i
		WHERE i.caller_id = $1 AND i.intent_id = $2`, callerID, id)
}

// AnyIntent returns an intent, whoever ordered it, or ErrNotFound.
func (o *Outbox) AnyIntent(ctx context.Context, id uuid.UUID) (Intent, error) {
	return o.intent(ctx, `
		SELECT `+intentColumns+` FROM label_intents AS i
		WHERE i.intent_id = $1`, id)
}

// IntentByKey returns the intent that the caller ordered under a key, purged or not, or ErrNotFound.
func (o *Outbox) IntentByKey(ctx context.Context, callerID, key string) (Intent, error) {
	return o.intent(ctx, `
		SELECT `+intentColumns+` FROM label_intents AS i
		WHERE i.caller_id = $1 AND i.idem_key = $2`, callerID, key)
}

func (o *Outbox) intent(ctx context.Context, sql string, args ...any) (Intent, error) {
	var i Intent
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err := o.db.QueryRow(ctx, sql, args...).Scan(i.targets()...)
	return i, txn.ReadError("label intent", err)
}

// targets are where intentColumns are scanned to.
func (i *Intent) targets() []any {
	return []any{
		&i.ID, &i.CallerID, &i.Parcel.OrderID, &i.Parcel.ParcelNo, &i.Parcel.LabelVersion, &i.Carrier, &i.Reference,
		&i.State, &i.SettledBy, &i.Attempts, &i.Calls, &i.LabelID, &i.CarrierCode, &i.CarrierMessage,
		&i.CreatedAt, &i.FinishedAt,
	}
}

// Label returns one of the caller's labels, or ErrNotFound.
func (o *Outbox) Label(ctx context.Context, callerID string, id uuid.UUID) (Label, error) {
	var l Label
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err := o.db.QueryRow(ctx, `
		SELECT `+currentColumns+` FROM labels AS l
		WHERE l.caller_id = $1 AND l.label_id = $2`, callerID, id).Scan(l.currentTargets()...)
	return l, txn.ReadError("label", err)
}

// ErrDocumentDue means that the label is there, and its document is still being fetched from the carrier: ask
// again. It is an ErrNotFound, like [ErrNoDocument], which stands.
var ErrDocumentDue = fmt.Errorf("%w: the document is still being fetched", ErrNotFound)

// Document returns the printable label, ErrNotFound, ErrDocumentDue, or ErrNoDocument.
func (o *Outbox) Document(ctx context.Context, callerID string, labelID uuid.UUID) (carrier.Document, error) {
	var state string
	var format *carrier.Format
	var d carrier.Document
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err := o.db.QueryRow(ctx, `
		SELECT l.document_state, d.format, d.content
		FROM labels AS l
		LEFT JOIN label_documents AS d ON d.label_id = l.label_id
		WHERE l.caller_id = $1 AND l.label_id = $2`, callerID, labelID).Scan(&state, &format, &d.Content)
	switch {
	case err != nil:
		return d, txn.ReadError("document", err)
	case format != nil:
		d.Format = *format
		return d, nil
	case state == documentDue:
		return d, ErrDocumentDue
	default:
		return d, ErrNoDocument
	}
}
