package outbox

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/document"
	"waybill/outbox/internal/txn"
)

var (
	// ErrDocumentDue means that the document is still being fetched from the carrier. It is an ErrNotFound.
	ErrDocumentDue = fmt.Errorf("%w: the document is still being fetched", ErrNotFound)

	// ErrDocumentExpired means that retention or an erasure has deleted the document. It is an ErrNoDocument.
	ErrDocumentExpired = fmt.Errorf("%w: it has expired or was erased", ErrNoDocument)
)

// Documents returns the document store, for maintenance.
func (o *Outbox) Documents() *document.Store { return o.documents }

// stage offers files to object storage. Those that it does not take are stored in Postgres.
func (o *Outbox) stage(ctx context.Context, files []document.File, limit time.Duration) {
	err := o.documents.Stage(ctx, files, limit)
	if err == nil {
		return
	}
	o.cfg.Metrics.fallbacks.Inc()
	if !errors.Is(err, document.ErrStorage) {
		o.cfg.Logger.Warn("object storage failed; storing documents in Postgres", zap.Error(err))
	}
}

// Document returns the printable document of one of the caller's labels. The errors are ErrNotFound,
// ErrDocumentDue, ErrDocumentExpired, ErrNoDocument and ErrUnavailable.
func (o *Outbox) Document(ctx context.Context, callerID string, labelID uuid.UUID) (carrier.Document, error) {
	return o.Form(ctx, callerID, labelID, 0)
}

// Form returns the form with the number given by [Outbox.Forms]. The errors are those of Document.
func (o *Outbox) Form(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	status, err := o.documentStatus(ctx, callerID, labelID)
	if err != nil {
		return carrier.Document{}, err
	}
	doc, err := o.documents.Load(ctx, labelID, no)
	if errors.Is(err, document.ErrNotFound) {
		return doc, status.whyMissing()
	}
	return doc, txn.ReadError("document", err)
}

// Forms lists the customs forms of one of the caller's labels, without content. The errors are those
// of Document, so an empty list means that the label needs no forms.
func (o *Outbox) Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	status, err := o.documentStatus(ctx, callerID, labelID)
	if err != nil {
		return nil, err
	}
	if status.formsDue || status.expired {
		return nil, status.whyMissing()
	}
	forms, err := o.documents.Forms(ctx, labelID)
	return forms, txn.ReadError("list of forms", err)
}

type documentStatus struct{ due, formsDue, expired bool }

func (o *Outbox) documentStatus(ctx context.Context, callerID string, labelID uuid.UUID) (s documentStatus, err error) {
	err = o.db.QueryRow(ctx, `
		SELECT l.document_state = 'due', l.forms_due,
			l.document_state = 'stored' AND NOT EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id)
		FROM labels AS l
		WHERE l.caller_id = $1 AND l.label_id = $2`, callerID, labelID).Scan(&s.due, &s.formsDue, &s.expired)
	return s, txn.ReadError("document", err)
}

func (s documentStatus) whyMissing() error {
	switch {
	case s.due:
		return ErrDocumentDue
	case s.expired:
		return ErrDocumentExpired
	default:
		return ErrNoDocument
	}
}
