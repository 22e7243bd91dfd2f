package books

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// Reopen reopens the latest closed month, and reports whether this call did so. It returns the close that is no
// longer in force, whose journal is kept. Revision 0 means the month's latest close. A caller that names the
// revision cannot reopen a later close by repeating its request.
func (b Books) Reopen(ctx context.Context, month Month, revision int, by Signature) (c ClosedMonth, changed bool, err error) {
	if by, err = by.checked(true); err != nil {
		return c, false, err
	}
	err = b.changeMonths(ctx, func(tx pgx.Tx, closed []ClosedMonth) error {
		found, err := Books{DB: tx}.closes(ctx, `c.month = `+day("$1")+` AND $2::bigint IN (0, c.revision)`, int32(month), revision)
		switch {
		case err != nil:
			return err
		case len(found) == 0 && revision != 0:
			return store.NotFound(fmt.Sprintf("revision %d of %s", revision, month))
		case len(found) == 0:
			return store.NotFound("closed month " + month.String())
		}
		switch c = found[0]; {
		case c.Reopened != nil:
			return nil
		case month != closed[0].Month:
			return conflict("only the latest closed month can be reopened; reopen %s first", closed[0].Month)
		}
		c.Reopened, changed = &Reopening{Signature: by}, true
		return release(ctx, tx, c)
	})
	return c, changed && err == nil, err
}

// release records everything that a reopening makes true. It is the counterpart of [freeze].
func release(ctx context.Context, tx pgx.Tx, c ClosedMonth) error {
	err := tx.QueryRow(ctx, `
		INSERT INTO month_reopenings (month, revision, actor, why) VALUES (`+day("$1")+`, $2, $3, $4) RETURNING reopened_at`,
		int32(c.Month), c.Revision, c.Reopened.Actor, c.Reopened.Why).Scan(&c.Reopened.At)
	if err == nil {
		err = store.New(tx).ReleaseMonth(ctx, c.Month.LastDay(), c.Reopened.Actor)
	}
	if err != nil {
		return fmt.Errorf("reopening %s: %w", c.Month, err)
	}
	return auditMonth(ctx, tx, audit.ReopenMonth, c, c.Reopened.Signature)
}
