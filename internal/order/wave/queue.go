package wave

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/contract/shippable"
	"waybill/internal/operations/audit"
	"waybill/internal/order/printing"
	"waybill/internal/records"
)

// MaxCounted limits the labels that [Service.Queue] counts, and MaxSkipped those that one call of [Service.Skip] takes.
const (
	MaxCounted = 2000
	MaxSkipped = 50_000
)

// Filter selects queued labels. An empty field matches all.
type Filter struct{ Account, Shop string }

// Kind is the printer that a label needs. Format is PDF, which includes PNG, or ZPL. Only ZPL has a resolution.
type Kind struct {
	Format carrier.Format
	DPI    int
}

var (
	horizon = fmt.Sprintf(`(now() - interval '%d days')`, records.RecentDays)

	// firstID is the lowest id of a label that was stored after the horizon. Label ids are UUIDv7.
	firstID = `rpad(lpad(to_hex((extract(epoch FROM ` + horizon + `) * 1000)::bigint), 12, '0'), 32, '0')::uuid`

	// mayLeave is the condition that nothing keeps the parcel of a label l back, and that it has not left yet.
	mayLeave = `(SELECT state = 'scanned' FROM label_tracking WHERE label_id = l.label_id) IS NOT TRUE AND ` + shippable.JoinsWave("l")

	// printable is the condition that the label l of the intent i belongs in a wave. A label whose document the carrier
	// never supplied does, so that its wave reports it.
	printable = `l.label_id = i.label_id AND l.document_state <> 'due' AND coalesce(l.released_at, i.finished_at) > ` + horizon + `
		AND ` + mayLeave
)

// queued selects the first queued labels of the account $1 and the shop $2 that meet a condition. It first compares
// ids alone, which is fast even if nearly all labels are printed or scanned.
func queued(condition string, limit int) string {
	const unprinted = `SELECT label_id FROM labels AS l WHERE NOT EXISTS (SELECT FROM label_prints AS p WHERE p.label_id = l.label_id`
	return `
		SELECT q.* FROM (
			(SELECT * FROM (` + unprinted + `) AND released_at > ` + horizon + ` OFFSET 0) AS released WHERE label_id < ` + firstID + ` ORDER BY label_id)
			UNION ALL
			(` + unprinted + ` AND p.label_id >= ` + firstID + `) AND label_id >= ` + firstID + ` ORDER BY label_id)
		) AS candidate, LATERAL (
			SELECT l.label_id, l.pieces, i.intent_id, i.created_at, i.finished_at, format, dpi
			FROM (
				SELECT * FROM labels WHERE label_id = candidate.label_id AND voided_at IS NULL AND $1 IN ('', carrier) AND $2 IN ('', shop)
					AND NOT EXISTS (SELECT FROM label_tracking WHERE label_id = candidate.label_id AND state = 'scanned')
				LIMIT 1
			) AS l,
			LATERAL (SELECT * FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i,
			LATERAL (
				SELECT CASE coalesce((SELECT format FROM label_documents WHERE label_id = l.label_id), l.label_format) WHEN 'zpl' THEN 'zpl' ELSE 'pdf' END
				OFFSET 0
			) AS f (format),
			LATERAL (
				SELECT CASE format WHEN 'zpl' THEN coalesce((i.request ->> 'label_dpi')::integer, ` + strconv.Itoa(printing.DefaultDPI) + `) ELSE 0 END
			) AS r (dpi)
			WHERE ` + condition + ` AND ` + printable + `
			OFFSET 0
		) AS q
		ORDER BY candidate.label_id LIMIT ` + strconv.Itoa(limit)
}

// Group counts the queued labels for one kind of printer. Oldest is the time of the first purchase.
type Group struct {
	Kind
	Labels int
	Oldest time.Time
}

// Queue counts the oldest [MaxCounted] labels that are neither printed nor in a wave. If there are more, every kind of
// printer gets a group, so that one printer's backlog does not hide the labels of another.
func (s Service) Queue(ctx context.Context, f Filter) (groups []Group, total int, err error) {
	rows, _ := s.DB.Query(ctx, `
		SELECT format, dpi, count(*), min(finished_at) FROM (`+queued(`true`, MaxCounted)+`) AS q GROUP BY 1, 2 ORDER BY 1, 2`, f.Account, f.Shop)
	groups, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Group])
	for _, g := range groups {
		total += g.Labels
	}
	for _, kind := range []Kind{{carrier.PDF, 0}, {carrier.ZPL, printing.DefaultDPI}, {carrier.ZPL, 300}} {
		if total == MaxCounted && !slices.ContainsFunc(groups, func(g Group) bool { return g.Kind == kind }) {
			groups = append(groups, Group{Kind: kind})
		}
	}
	return groups, total, err
}

// Unprinted counts the labels that are queued or outstanding in a wave. It is 0 if there is no recent wave, because the
// warehouse then prints its labels elsewhere.
func (s Service) Unprinted(ctx context.Context) (int, error) {
	waves, err := s.Recent(ctx)
	if err != nil || len(waves) == 0 {
		return 0, err
	}
	_, total, err := s.Queue(ctx, Filter{})
	for _, w := range waves {
		total += w.Outstanding
	}
	return total, err
}

// Skip records that the queued labels that were bought before a time have been printed elsewhere. It returns their number.
func (s Service) Skip(ctx context.Context, f Filter, before time.Time, actor string) (int64, error) {
	return s.skip(ctx, "Labels bought before "+before.Format(time.RFC3339), `
		INSERT INTO label_prints (label_id, printed_at, printed_by) SELECT label_id, now(), $4 FROM (`+queued(`i.finished_at < $3`, MaxSkipped)+`) AS q`,
		f.Account, f.Shop, before, actor)
}

// SkipRest is [Service.Skip] for the outstanding labels of a wave.
func (s Service) SkipRest(ctx context.Context, no int64, actor string) (int64, error) {
	return s.skip(ctx, fmt.Sprintf("Wave %d", no), `
		UPDATE label_prints AS p SET printed_at = now(), printed_by = $2 WHERE wave_no = $1 AND `+outstanding, no, actor)
}

func (s Service) skip(ctx context.Context, subject, sql string, args ...any) (n int64, err error) {
	err = s.locked(ctx, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, sql, args...)
		if n = tag.RowsAffected(); err != nil || n == 0 {
			return err
		}
		return audit.Record(ctx, tx, audit.SkipPrint, subject, audit.Count(n, "label"))
	})
	return n, err
}
