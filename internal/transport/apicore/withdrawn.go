package apicore

import (
	"context"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox"
)

// Download returns the document of a piece of one of the caller's labels. It reports the download of a label that
// must not be shipped. That is still served, because a caller may want it for its records.
func (c *Core) Download(ctx context.Context, callerID string, id uuid.UUID, piece int) (carrier.Document, error) {
	doc, voidState, err := c.Outbox.Download(ctx, callerID, id, piece)
	if err == nil && voidState != outbox.VoidNone && voidState != outbox.VoidRefused {
		c.Metrics.VoidDownloads.Inc()
		c.Logger.Warn("a void label was downloaded",
			zap.String("caller", callerID), zap.Stringer("label_id", id), zap.String("void_state", voidState))
	}
	return doc, err
}
