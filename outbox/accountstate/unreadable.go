package accountstate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// keptResponses is the number of unreadable responses kept per account.
const keptResponses = 1000

// Unreadable is the redacted record of a response that an adapter could not interpret.
type Unreadable struct {
	At          time.Time
	IntentID    uuid.UUID
	Code        string
	Status      int
	ContentType string
	Excerpt     string
}

// UnreadableResponses returns an account's latest unreadable responses, newest first.
func (s Store) UnreadableResponses(ctx context.Context, name string, limit int) ([]Unreadable, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `
		SELECT recorded_at, intent_id, code, status, content_type, excerpt
		FROM unreadable_responses
		WHERE carrier = $1
		ORDER BY response_id DESC
		LIMIT $2`, name, limit)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Unreadable])
	return all, txn.ReadError("list of responses", err)
}

// recordUnreadable stores the response and pauses the account after a run of successes that could
// not be read, each of which was probably charged.
func (r Recorder) recordUnreadable(ctx context.Context, name string, intentID uuid.UUID, res carrier.Result) error {
	response := res.Unreadable
	excerpt := strings.ToValidUTF8(response.Excerpt[:min(len(response.Excerpt), carrier.MaxExcerpt)], "")
	_, err := r.Store.exec(ctx, `
		WITH trimmed AS (
			DELETE FROM unreadable_responses
			WHERE carrier = $1 AND response_id <= (
				SELECT response_id FROM unreadable_responses WHERE carrier = $1
				ORDER BY response_id DESC OFFSET $7 LIMIT 1
			)
		)
		INSERT INTO unreadable_responses (carrier, intent_id, code, status, content_type, excerpt)
		VALUES ($1, $2, $3, $4, $5, $6)`,
		name, intentID, res.Code, response.Status, carrier.Sanitise(response.ContentType),
		strings.ReplaceAll(excerpt, "\x00", ""), keptResponses-1)
	if response.Status/100 != 2 {
		return err
	}
	long, countErr := r.Store.exec(ctx, `
		WITH counted AS (
			INSERT INTO carrier_accounts AS a (carrier, unreadable_run) VALUES ($1, 1)
			ON CONFLICT (carrier) DO UPDATE SET unreadable_run = a.unreadable_run + 1
			RETURNING unreadable_run
		)
		SELECT FROM counted WHERE unreadable_run >= $2`, name, r.PauseAfter)
	if !long {
		return errors.Join(err, countErr)
	}
	return errors.Join(err, r.Store.Pause(ctx, name, SystemActor,
		fmt.Sprintf("%d consecutive success responses could not be read", r.PauseAfter)))
}
