package wave

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/storage/audit"
)

// MaxSkipped limits the labels that one call of [Service.Skip] takes.
const MaxSkipped = 50_000

// Skip records that the queued labels that were bought before a time have been printed elsewhere. It returns their number.
func (s Service) Skip(ctx context.Context, f Filter, before time.Time, actor string) (n int64, err error) {
	args := pgx.NamedArgs{"before": before, "actor": actor}
	queued, err := s.queued(ctx, f, `i.finished_at < @before`, MaxSkipped, args)
	if err != nil {
		return 0, err
	}
	err = s.locked(ctx, func(tx pgx.Tx) error {
		tag, err := execInOrder(ctx, tx, `
			WITH q AS MATERIALIZED (`+queued+`), rest AS (
				UPDATE piece_prints AS pp SET printed_at = now() FROM q WHERE `+bykey.Match("pp.label_id", "q.label_id")+` AND pp.printed_at IS NULL
			)
			INSERT INTO label_prints AS p (label_id, printed_at, printed_by) SELECT label_id, now(), @actor FROM q
			ON CONFLICT (label_id) DO UPDATE SET printed_at = coalesce(p.printed_at, now()), printed_by = coalesce(p.printed_by, @actor)`, args)
		if n = tag.RowsAffected(); err != nil || n == 0 {
			return err
		}
		return audit.Record(ctx, tx, audit.SkipPrint, "Labels bought before "+before.Format(time.RFC3339), audit.Count(n, "label"))
	})
	return n, err
}

// SkipRest is [Service.Skip] for the outstanding labels of a wave, or only for the fetched pieces among them.
func (s Service) SkipRest(ctx context.Context, w Wave, onlyFetched bool, actor string) (n int64, err error) {
	err = s.changePieces(ctx, w.Intents, func(tx pgx.Tx, all Pieces, now time.Time) error {
		rest := all.Unprinted().where(func(p Piece) bool { return p.MayLeave && (p.Fetched || !onlyFetched) })
		if n = int64(len(rest.Intents())); n == 0 {
			return nil
		}
		if err := setPrints(ctx, tx, all, rest, actor, func(p *Piece) { p.PrintedAt = &now }); err != nil {
			return err
		}
		return audit.Record(ctx, tx, audit.SkipPrint, fmt.Sprintf("Wave %d", w.No), audit.Count(n, "label"))
	})
	return n, err
}
