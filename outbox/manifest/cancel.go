package manifest

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/storage/audit"
)

// Cancel fails the batches that are known to have no form, frees their labels, and returns the manifest.
// For all callers, it also gives up on calls with an unknown outcome, unless one is in flight. It is safe
// to repeat. The error is problem.ErrNotFound unless the scope has created the manifest.
func (s *Service) Cancel(ctx context.Context, scope query.Scope, id uuid.UUID) (Manifest, error) {
	err := s.txn.InPlainTx(context.WithoutCancel(audit.WithDefaultActor(ctx, scope.CallerID)), func(ctx context.Context, tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `SELECT FROM manifests WHERE manifest_id = $3 AND ($1 OR caller_id = $2) FOR NO KEY UPDATE`,
			scope.All, scope.CallerID, id)
		if err != nil {
			return err
		}
		if tag.RowsAffected() == 0 {
			return problem.ErrNotFound
		}
		// Revoking the lease keeps its holder from recording a call.
		rows, _ := tx.Query(ctx, `
			UPDATE manifest_batches
			SET state = 'failed', reason = $3, finished_at = now(), next_at = NULL, call_open = false, lease_token = NULL, locked_until = NULL
			WHERE manifest_id = $1 AND state IN ('pending', 'in_doubt')
				AND (NOT call_open OR $2 AND coalesce(locked_until <= now(), true))
			RETURNING batch_id`, id, scope.All, reasonCancelled)
		cancelled, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
		if err != nil || len(cancelled) == 0 {
			return err
		}
		freed, err := tx.Exec(ctx, freeLabels, cancelled)
		if err != nil {
			return err
		}
		return audit.Record(ctx, tx, audit.CancelManifest, id.String(), audit.Count(freed.RowsAffected(), "label"))
	})
	if err != nil {
		return Manifest{}, fmt.Errorf("cancelling manifest %s: %w", id, err)
	}
	return s.Get(ctx, scope, id)
}

// freeLabels takes the labels off the failed batches $1.
const freeLabels = `UPDATE manifest_labels SET left_off = '` + offFailed + `' WHERE batch_id = ANY ($1) AND left_off IS NULL`
