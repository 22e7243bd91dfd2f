package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
)

// Encrypt encrypts every stored secret with the first key and returns the number of endpoints. It
// changes nothing if a secret cannot be decrypted.
func (s *Endpoints) Encrypt(ctx context.Context) (int, error) {
	if s.keyring.empty() {
		return 0, errors.New(KeysVariable + " is not set")
	}
	return s.convert(ctx, s.keyring)
}

// Decrypt reverses [Endpoints.Encrypt].
func (s *Endpoints) Decrypt(ctx context.Context) (int, error) { return s.convert(ctx, nil) }

func (s *Endpoints) convert(ctx context.Context, to *Keyring) (int, error) {
	type stored struct {
		ID          uuid.UUID
		Secret, Old []byte
	}
	var all []stored
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) (err error) {
		rows, _ := tx.Query(ctx, `
			SELECT endpoint_id, secret, CASE WHEN old_secret_until > now() THEN old_secret END
			FROM webhook_endpoints
			ORDER BY endpoint_id
			FOR NO KEY UPDATE`)
		if all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[stored]); err != nil {
			return err
		}
		var updates pgx.Batch
		for _, e := range all {
			secret, err := s.keyring.open(e.ID, e.Secret)
			old, oldErr := s.keyring.open(e.ID, e.Old)
			if err := cmp.Or(err, oldErr); err != nil {
				return err
			}
			updates.Queue(`
				UPDATE webhook_endpoints
				SET secret = $2, old_secret = $3, old_secret_until = CASE WHEN old_secret_until > now() THEN old_secret_until END
				WHERE endpoint_id = $1`, e.ID, to.seal(e.ID, secret), to.seal(e.ID, old))
		}
		return tx.SendBatch(ctx, &updates).Close()
	})
	if err != nil {
		return 0, fmt.Errorf("converting signing secrets: %w", err)
	}
	return len(all), nil
}

// requireKeyring refuses to store a plain secret in a database that holds encrypted ones.
func (s *Endpoints) requireKeyring(ctx context.Context) error {
	if !s.keyring.empty() {
		return nil
	}
	var encrypted bool
	err := s.db.QueryRow(ctx, `SELECT EXISTS (SELECT FROM webhook_endpoints WHERE encrypted)`).Scan(&encrypted)
	if err != nil {
		return fmt.Errorf("checking for encrypted secrets: %w", err)
	}
	if encrypted {
		return ErrNeedsKeyring
	}
	return nil
}
