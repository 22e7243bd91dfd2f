package webhook

import (
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/outbox/accountstate"
	"waybill/storage/audit"
)

// disableGone disables an endpoint that responded with 410, and records that in the audit log. It does nothing if the
// endpoint is already disabled, so any number of workers may call it.
func (s *Sender) disableGone(ctx context.Context, id uuid.UUID) error {
	ctx = audit.WithReason(audit.WithActor(ctx, accountstate.SystemActor), "The endpoint responded with 410 Gone")
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		var e Endpoint
		if err := tx.QueryRow(ctx, `
			UPDATE webhook_endpoints SET disabled_at = now(), gone = true
			WHERE endpoint_id = $1 AND disabled_at IS NULL
			RETURNING caller_id, url`, id).Scan(&e.CallerID, &e.URL); err != nil {
			return err
		}
		return audit.Record(ctx, tx, audit.DisableEndpoint, id.String(), e.describe())
	})
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return nil
	case err != nil:
		return fmt.Errorf("disabling endpoint %s after a 410 response: %w", id, err)
	}
	s.cfg.Logger.Warn("the endpoint returned 410 and was disabled", zap.Stringer("endpoint_id", id))
	return nil
}
