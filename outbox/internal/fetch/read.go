package fetch

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/document"
	"waybill/outbox/internal/txn"
)

// The reasons why an existing label's document cannot be read.
var (
	ErrNoDocument = fmt.Errorf("%w: the label has no document", txn.ErrNotFound)
	ErrDue        = fmt.Errorf("%w: the document is still being fetched", txn.ErrNotFound)
	ErrExpired    = fmt.Errorf("%w: it has expired or was erased", ErrNoDocument)
)

// Load returns a file of one of the caller's labels. Number 0 is the label itself.
func (s *Store) Load(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	st, err := s.status(ctx, callerID, labelID)
	if err != nil {
		return carrier.Document{}, err
	}
	doc, err := s.Files.Load(ctx, labelID, no)
	if errors.Is(err, document.ErrNotFound) {
		return doc, st.whyMissing()
	}
	return doc, txn.ReadError("document", err)
}

// Forms lists the customs forms of one of the caller's labels, without content.
func (s *Store) Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	st, err := s.status(ctx, callerID, labelID)
	if err != nil {
		return nil, err
	}
	if st.formsDue || st.expired {
		return nil, st.whyMissing()
	}
	forms, err := s.Files.Forms(ctx, labelID)
	return forms, txn.ReadError("list of forms", err)
}

type status struct{ due, formsDue, expired bool }

func (s *Store) status(ctx context.Context, callerID string, labelID uuid.UUID) (st status, err error) {
	err = s.Txn.DB.QueryRow(ctx, `
		SELECT l.document_state = 'due', l.forms_due,
			l.document_state = 'stored' AND NOT EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id)
		FROM labels AS l
		WHERE l.caller_id = $1 AND l.label_id = $2`, callerID, labelID).Scan(&st.due, &st.formsDue, &st.expired)
	return st, txn.ReadError("document", err)
}

func (st status) whyMissing() error {
	switch {
	case st.due:
		return ErrDue
	case st.expired:
		return ErrExpired
	default:
		return ErrNoDocument
	}
}
