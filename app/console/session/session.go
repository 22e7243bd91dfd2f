// Package session stores the console's sign-ins, submitted forms and pending uploads in Postgres, so
// that any API replica can serve any request.
package session

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Lifetime is how long a sign-in lasts: one shift.
const Lifetime = 8 * time.Hour

// MaxUserName is the number of characters that an actor keeps of an unverified user name.
const MaxUserName = 50

// ErrNotFound means that a session or an upload does not exist or has expired.
var ErrNotFound = errors.New("not found or expired")

// Session is a signed-in identity.
type Session struct {
	Actor string
	// KeyID is the API key used to sign in. It is empty for OIDC.
	KeyID string
	// Groups are the OIDC groups. Roles are derived on each request, so a changed mapping applies at once.
	Groups []string
	// Notice is the result of the last action, if no page has shown it yet.
	Notice string
}

// Store keeps only hashes of session tokens.
type Store struct{ DB *pgxpool.Pool }

func hash(text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return sum[:]
}

// Create starts a session and returns its token.
func (s Store) Create(ctx context.Context, user Session) (string, error) {
	token := rand.Text()
	_, err := s.DB.Exec(ctx, `
		INSERT INTO console_sessions (token_hash, actor, key_id, groups, expires_at)
		VALUES ($1, $2, $3, $4, now() + make_interval(secs => $5))`,
		hash(token), user.Actor, user.KeyID, user.Groups, Lifetime.Seconds())
	return token, err
}

// Find returns the session of a token.
func (s Store) Find(ctx context.Context, token string) (Session, error) {
	rows, _ := s.DB.Query(ctx, `
		SELECT actor, key_id, groups, notice FROM console_sessions WHERE token_hash = $1 AND expires_at > now()`, hash(token))
	return one[Session](rows)
}

// SetNotice stores a message for the next page. An empty one clears it.
func (s Store) SetNotice(ctx context.Context, token, notice string) error {
	_, err := s.DB.Exec(ctx, `UPDATE console_sessions SET notice = $2 WHERE token_hash = $1`, hash(token), notice)
	return err
}

// End deletes a session with its submissions and uploads.
func (s Store) End(ctx context.Context, token string) error {
	_, err := s.DB.Exec(ctx, `DELETE FROM console_sessions WHERE token_hash = $1`, hash(token))
	return err
}

// Claim records a submitted form and reports whether this is its first submission.
func (s Store) Claim(ctx context.Context, token, form string) (bool, error) {
	tag, err := s.DB.Exec(ctx, `
		INSERT INTO console_submissions (token_hash, form_hash) VALUES ($1, $2) ON CONFLICT DO NOTHING`, hash(token), hash(form))
	return tag.RowsAffected() == 1, err
}

// Release allows a form to be submitted again.
func (s Store) Release(ctx context.Context, token, form string) error {
	_, err := s.DB.Exec(ctx, `DELETE FROM console_submissions WHERE token_hash = $1 AND form_hash = $2`, hash(token), hash(form))
	return err
}

// Sweep deletes expired sessions and uploads.
func (s Store) Sweep(ctx context.Context) error {
	_, err := s.DB.Exec(ctx, `
		DELETE FROM console_sessions WHERE expires_at <= now();
		DELETE FROM console_uploads WHERE expires_at <= now()`)
	return err
}

func one[T any](rows pgx.Rows) (T, error) {
	found, err := pgx.CollectOneRow(rows, pgx.RowToStructByPos[T])
	if errors.Is(err, pgx.ErrNoRows) {
		err = ErrNotFound
	}
	return found, err
}
