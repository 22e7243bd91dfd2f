package apicore

import (
	"context"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/outbox"
)

// NoteWithdrawn reports the download of a label that must not be shipped. The document is still served,
// because a caller may want it for its records.
func (c *Core) NoteWithdrawn(ctx context.Context, callerID string, id uuid.UUID) {
	label, err := c.Outbox.Label(ctx, callerID, id)
	if err != nil || label.VoidState == outbox.VoidNone || label.VoidState == outbox.VoidRefused {
		return
	}
	c.Metrics.VoidDownloads.Inc()
	c.Logger.Warn("a void label was downloaded",
		zap.String("caller", callerID), zap.Stringer("label_id", id), zap.String("void_state", label.VoidState))
}
