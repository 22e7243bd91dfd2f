package settle

import (
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"waybill/outbox/internal/txn"
)

// Key makes a settlement idempotent. It never expires and is independent of the keys of
// orders. The zero value means no key.
type Key struct {
	CallerID string
	Key      string

	// Fingerprint is SHA-256 over method, path and the canonical body.
	Fingerprint [32]byte
}

// Result is what a key stores for a replay.
type Result struct {
	Settled

	Warnings []string
}

// load reports whether the key has been used and, if so, reads its result into s. The intent's key must
// be locked, so that the second of two concurrent requests sees the first.
func (k Key) load(ctx context.Context, tx pgx.Tx, token uuid.UUID, s *Result) (bool, error) {
	if k == (Key{}) {
		return false, nil
	}
	var sameRequest, ours bool
	var labelID pgtype.UUID
	err := tx.QueryRow(ctx, `
		SELECT request_hash = $3, lease_token = $4, intent_id, verdict, label_id, warnings
		FROM settlement_keys
		WHERE caller_id = $1 AND idem_key = $2`,
		k.CallerID, k.Key, k.Fingerprint[:], token).Scan(&sameRequest, &ours, &s.IntentID, &s.Verdict, &labelID, &s.Warnings)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("reading a settlement key: %w", err)
	case !sameRequest:
		s.LabelID = uuid.Nil()
		return true, ErrKeyReused
	}
	s.LabelID, s.Replayed = labelID.Bytes, !ours // A retry after an unknown commit is not a replay.
	return true, nil
}

func (k Key) save(ctx context.Context, tx pgx.Tx, token uuid.UUID, s Result) error {
	if k == (Key{}) {
		return nil
	}
	tag, err := tx.Exec(ctx, `
		INSERT INTO settlement_keys (caller_id, idem_key, request_hash, lease_token, intent_id, verdict, label_id, warnings)
		VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
		ON CONFLICT DO NOTHING`, k.CallerID, k.Key, k.Fingerprint[:], token, s.IntentID, string(s.Verdict),
		pgtype.UUID{Bytes: s.LabelID, Valid: s.Verdict == Bought}, s.Warnings)
	if err != nil {
		return fmt.Errorf("saving a settlement key: %w", err)
	}
	if tag.RowsAffected() == 0 {
		// When the transaction runs again, load finds the other intent.
		return txn.Transient(errors.New("a concurrent settlement took the key"))
	}
	return nil
}
