package outbox

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// ErrKeyReused means that the key has settled something else.
var ErrKeyReused = txn.Refusal("the key names another settlement")

// errKeyTaken passes: see take.
var errKeyTaken = errors.New("the key was taken a moment ago")

// SettlementKey names one settlement, for ever. Its keys have nothing to do with those of orders. The zero
// value names none.
type SettlementKey struct {
	CallerID string
	Key      string

	// Fingerprint is SHA-256 over method, path and the canonical body.
	Fingerprint [32]byte
}

// Settled is what a settlement came to.
type Settled struct {
	IntentID uuid.UUID
	Verdict  Verdict

	// LabelID is set for VerdictBought only.
	LabelID uuid.UUID

	// Replayed is true if it was settled before, under the same key.
	Replayed bool
}

// State is the one in which the settlement left the intent.
func (s Settled) State() State {
	switch s.Verdict {
	case VerdictBought:
		return Purchased
	case VerdictTryAgain:
		return Pending
	case VerdictGiveUp:
		return Failed
	default:
		panic(fmt.Sprintf("outbox: label intent %s: unknown verdict %q", s.IntentID, s.Verdict))
	}
}

// settled is what the key has settled, or nil. It must be read when the intent's key is locked: of two
// that repeat each other, the second then sees the first.
func (k SettlementKey) settled(ctx context.Context, tx pgx.Tx, token uuid.UUID) (*Settled, error) {
	if k == (SettlementKey{}) {
		return nil, nil
	}
	var (
		s       Settled
		hash    []byte
		by      uuid.UUID
		labelID *uuid.UUID
	)
	err := tx.QueryRow(ctx, `
		SELECT request_hash, lease_token, intent_id, verdict, label_id
		FROM settlement_keys
		WHERE caller_id = $1 AND idem_key = $2`, k.CallerID, k.Key).Scan(&hash, &by, &s.IntentID, &s.Verdict, &labelID)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading a settlement's key: %w", err)
	case !equalHash(hash, k.Fingerprint):
		return &s, ErrKeyReused
	}
	s.LabelID = deref(labelID)
	s.Replayed = by != token // else by an earlier try of this transaction, whose commit was not known of
	return &s, nil
}

// take keeps the key with what it has settled.
func (k SettlementKey) take(ctx context.Context, tx pgx.Tx, token uuid.UUID, s Settled) error {
	if k == (SettlementKey{}) {
		return nil
	}
	tag, err := tx.Exec(ctx, `
		INSERT INTO settlement_keys (caller_id, idem_key, request_hash, lease_token, intent_id, verdict, label_id)
		VALUES ($1, $2, $3, $4, $5, $6, $7)
		ON CONFLICT DO NOTHING`, k.CallerID, k.Key, k.Fingerprint[:], token, s.IntentID, string(s.Verdict), nonZero(s.LabelID))
	switch {
	case err != nil:
		return fmt.Errorf("keeping a settlement's key: %w", err)
	case tag.RowsAffected() == 0:
		// At this moment, for another intent, whose lock is another one: run again, we read for which.
		return errKeyTaken
	default:
		return nil
	}
}
