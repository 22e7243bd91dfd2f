package caller

import (
	"context"
	"time"
)

const (
	// usageInterval is how often one process records the use of one key.
	usageInterval = time.Minute

	// usageTimeout bounds the delay of the request that records it.
	usageTimeout = time.Second
)

// recordUse updates the last-used time of an authenticated key. The time is advisory, so the update
// waits for no row lock, disk or standby, and its failure does not fail the request.
func (k *Keys) recordUse(ctx context.Context, keyID string) {
	now := k.cache.now()
	last, seen := k.recorded.LoadOrStore(keyID, now)
	if seen && (now.Sub(last.(time.Time)) < usageInterval || !k.recorded.CompareAndSwap(keyID, last, now)) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), usageTimeout)
	defer cancel()
	_, _ = k.pool.Exec(ctx, `
		UPDATE api_keys
		SET last_used_at = now()
		WHERE key_id = (SELECT key_id FROM api_keys WHERE key_id = $1 FOR NO KEY UPDATE SKIP LOCKED)
		RETURNING set_config('synchronous_commit', 'off', true)`, keyID)
}
