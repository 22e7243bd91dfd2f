package books

import (
	"context"

	"waybill/reconcile/store"
)

// Withdrawn is the outcome of [Books.Withdraw].
type Withdrawn struct {
	File    store.StoredFile
	Changed bool
	// Stale says why the totals could not be updated at once, or is nil. The next run updates them.
	Stale error
}

// Withdraw withdraws or restores a file, and then evaluates its carriers again.
func (b Books) Withdraw(ctx context.Context, w store.Withdrawal) (out Withdrawn, err error) {
	if out.File, out.Changed, err = store.New(b.DB).Withdraw(ctx, w); err != nil {
		return out, err
	}
	// A repeat evaluates too, because the first attempt may have been interrupted.
	out.Stale = b.refresh(ctx, out.File.Carriers...)
	return out, nil
}
