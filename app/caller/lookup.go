package caller

import "context"

// Lookup returns the caller of a key that was authenticated earlier, or [ErrUnauthenticated] if the
// key is no longer valid. It checks no secret, and it bypasses the cache.
func (k *Keys) Lookup(ctx context.Context, keyID string) (Caller, error) {
	found, err := k.load(ctx, keyID)
	if err == nil && !found.valid {
		return Caller{}, ErrUnauthenticated
	}
	if err == nil {
		k.recordUse(ctx, keyID)
	}
	return found.caller, err
}
