package outbox

import (
	"context"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/document"
	"waybill/outbox/internal/fetch"
)

var (
	// ErrNoDocument means that the label exists but the carrier supplied no document. It is an ErrNotFound.
	ErrNoDocument = fetch.ErrNoDocument

	// ErrDocumentDue means that the document is still being fetched from the carrier. It is an ErrNotFound.
	ErrDocumentDue = fetch.ErrDue

	// ErrDocumentExpired means that retention or an erasure has deleted the document. It is an ErrNoDocument.
	ErrDocumentExpired = fetch.ErrExpired

	// ErrNoSuchPiece means that the label exists but has no piece with that number. It is an ErrNotFound.
	ErrNoSuchPiece = fetch.ErrNoSuchPiece

	// ErrDocumentStorage means that object storage did not supply the document. It comes with ErrUnavailable.
	ErrDocumentStorage = document.ErrStorage

	// ErrDocumentMissing means that the document's object is gone or damaged. It comes with ErrDocumentStorage.
	ErrDocumentMissing = document.ErrMissing
)

// Documents returns the document store, for maintenance.
func (o *Outbox) Documents() *document.Store { return o.documents.Files }

// Document returns the printable document of one of the caller's labels. The errors are ErrNotFound,
// ErrDocumentDue, ErrDocumentExpired, ErrNoDocument, ErrDocumentMissing and ErrUnavailable.
func (o *Outbox) Document(ctx context.Context, callerID string, labelID uuid.UUID) (carrier.Document, error) {
	return o.documents.Load(ctx, callerID, labelID, 0)
}

// PieceDocument returns the document of a piece of one of the caller's labels. Pieces count from 1, and an
// ordinary label is its own only piece. The errors are ErrNoSuchPiece and those of [Outbox.Document].
func (o *Outbox) PieceDocument(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (carrier.Document, error) {
	doc, _, err := o.Download(ctx, callerID, labelID, piece)
	return doc, err
}

// Download is [Outbox.PieceDocument] that also returns the label's void state, without another query.
func (o *Outbox) Download(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (doc carrier.Document, voidState string, err error) {
	return o.documents.LoadPiece(ctx, callerID, labelID, piece)
}

// Form returns the form with the number given by [Outbox.Forms]. The errors are those of Document.
func (o *Outbox) Form(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error) {
	return o.documents.Load(ctx, callerID, labelID, no)
}

// Forms lists the customs forms of one of the caller's labels, without content. The errors are those
// of Document, so an empty list means that the label needs no forms.
func (o *Outbox) Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error) {
	return o.documents.Forms(ctx, callerID, labelID)
}
