package apicore

import (
	"context"
	"uuid"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/outbox/void"
)

// Download returns the document of a piece of one of the caller's labels, and records the fetch for waves. It reports
// the download of a void label instead. That is still served, because a caller may want it for its records.
func (c *Core) Download(ctx context.Context, callerID string, id uuid.UUID, piece int) (carrier.Document, error) {
	doc, voidState, err := c.Outbox.Documents.Label(ctx, callerID, id, piece)
	switch {
	case err != nil:
	case voidState == void.None, voidState == void.Refused:
		c.Fetches.Add(printing.Piece{LabelID: id, No: piece})
	default:
		c.Metrics.VoidDownloads.Inc()
		c.Logger.Warn("a void label was downloaded",
			zap.String("caller", callerID), zap.Stringer("label_id", id), zap.String("void_state", voidState))
	}
	return doc, err
}
