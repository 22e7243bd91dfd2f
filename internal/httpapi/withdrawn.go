package httpapi

import (
	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/outbox"
)

// noteWithdrawn reports the download of a label that must not be shipped. The document is still served,
// because a caller may want it for its records.
func (a *api) noteWithdrawn(r *request, id uuid.UUID) {
	label, err := a.outbox.Label(r.Context(), r.caller.ID, id)
	if err != nil || label.VoidState == outbox.VoidNone || label.VoidState == outbox.VoidRefused {
		return
	}
	a.metrics.voidDownloads.Inc()
	a.logger.Warn("a void label was downloaded",
		zap.String("caller", r.caller.ID), zap.Stringer("label_id", id), zap.String("void_state", label.VoidState))
}
