package session

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/storage/audit"
)

// SignedIn is an actor who has live sessions.
type SignedIn struct {
	Actor    string
	Sessions int64
	// Until is when the last of them expires.
	Until time.Time
}

// List returns the actors who are signed in, by name.
func (s Store) List(ctx context.Context) ([]SignedIn, error) {
	rows, _ := s.DB.Query(ctx, `
		SELECT actor, count(*), max(expires_at) FROM console_sessions WHERE expires_at > now() GROUP BY 1 ORDER BY 1`)
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[SignedIn])
	if err != nil {
		return nil, fmt.Errorf("listing sessions: %w", err)
	}
	return found, nil
}

// EndAll ends a person's sessions, records that in the audit log, and returns their number. The name is
// compared without case. It is a whole actor, or an actor without its "/key:ID" or " (SUBJECT)".
func (s Store) EndAll(ctx context.Context, name string) (ended int64, err error) {
	err = pgx.BeginFunc(ctx, s.DB, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			DELETE FROM console_sessions
			WHERE expires_at > now() AND (
				lower(actor) = lower($1)
				OR starts_with(lower(actor), lower(CASE key_id WHEN '' THEN left($1, $2) || ' (' ELSE $1 || '/key:' END))
			)`, name, MaxUserName)
		if ended = tag.RowsAffected(); err != nil || ended == 0 {
			return err
		}
		return audit.Record(ctx, tx, audit.EndSessions, name, audit.Count(ended, "session"))
	})
	if err != nil {
		return 0, fmt.Errorf("ending sessions: %w", err)
	}
	return ended, nil
}
