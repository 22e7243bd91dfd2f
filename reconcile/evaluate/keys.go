package evaluate

import (
	"context"
	"fmt"
	"time"
)

// keyTTLRaised is the entry of [savedSettings.sources] with the time at which a run first saw the present, longer retention.
const keyTTLRaised = "key_ttl_raised_at"

// noteLongerRetention records the present time. A key keeps the expiry that it got when it was completed, so the longer
// retention is certain only for later keys.
func (s *Session) noteLongerRetention(ctx context.Context, saved *savedSettings) error {
	var now time.Time
	if err := s.db.QueryRow(ctx, `SELECT now()`).Scan(&now); err != nil {
		return fmt.Errorf("reading the database's time: %w", err)
	}
	saved.sources[keyTTLRaised] = now.UTC().Format(time.RFC3339Nano)
	return nil
}

// keysSince returns the time after which a label must have been bought for its key to be still stored.
func (r Request) keysSince(now time.Time) time.Time {
	var raised time.Time
	if r.saved != nil {
		raised, _ = time.Parse(time.RFC3339Nano, r.saved.sources[keyTTLRaised]) // It is absent unless the retention has been raised.
	}
	return later(now.Add(-r.KeyTTL), raised)
}
