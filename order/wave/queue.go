package wave

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/derived"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/outbox/shippable"
	"waybill/storage/audit"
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
	recent = fmt.Sprintf(`interval '%d days'`, records.RecentDays)

	// expiry is the time at which the label l of the intent i leaves the queue.
	expiry = `coalesce(l.released_at, i.finished_at) + ` + recent

	// mayLeave is the condition that nothing keeps the parcel of a label l back, and that it has not left yet.
	mayLeave = `(SELECT state = 'scanned' FROM label_tracking WHERE label_id = l.label_id) IS NOT TRUE AND ` + shippable.JoinsWave("l")

	// printable is the condition that the label l of the intent i belongs in a wave. A label whose document the carrier
	// never supplied does, so that its wave reports it.
	printable = `l.label_id = i.label_id AND l.document_state <> 'due' AND ` + expiry + ` > now() AND ` + mayLeave
)

// Candidates holds the labels that are queued or outstanding in a wave. It also holds those that are only delayed, such as by a hold.
var Candidates = derived.Table{Name: "unprinted_labels", Batch: 1000, Expires: true, Rebuild: []string{
	`DELETE FROM unprinted_labels WHERE label_id = ANY ($1)`,
	`INSERT INTO unprinted_labels (label_id, expires_at, wave_no, carrier, shop, printer)
	SELECT l.label_id, ` + expiry + `, p.wave_no, l.carrier, l.shop,
		CASE coalesce((SELECT format FROM label_documents WHERE label_id = l.label_id), l.label_format)
			WHEN 'zpl' THEN coalesce((i.request ->> 'label_dpi')::integer, ` + strconv.Itoa(printing.DefaultDPI) + `) ELSE 0
		END
	FROM unnest($1::uuid[]) AS t (id)
	LEFT JOIN LATERAL (SELECT * FROM label_prints WHERE label_id = t.id LIMIT 1) AS p ON true
	CROSS JOIN LATERAL (
		SELECT * FROM labels AS l
		WHERE label_id = t.id AND p.printed_at IS NULL AND (SELECT state = 'scanned' FROM label_tracking WHERE label_id = t.id) IS NOT TRUE
			AND l.document_state <> 'due' AND NOT ` + shippable.Stopped("l") + `
		LIMIT 1
	) AS l
	CROSS JOIN LATERAL (SELECT * FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i
	WHERE ` + expiry + ` > now()`,
}}

// queued returns a query for the first queued labels of a filter that meet a condition, and adds its parameters to args. If args
// has a printer, the query selects only that printer's labels. It checks each candidate again, because a label may have changed since.
func (s Service) queued(ctx context.Context, f Filter, condition string, limit int, args pgx.NamedArgs) (string, error) {
	if err := Candidates.CatchUp(ctx, s.DB, time.Time{}); err != nil {
		return "", err
	}
	args["carrier"], args["shop"] = f.Account, f.Shop
	walk := bykey.Walk{Columns: "id", Bounds: "true"}
	wanted := `wave_no IS NULL AND expires_at > now()`
	for _, c := range []struct{ column, value string }{{"shop", "@shop"}, {"carrier", "@carrier"}, {"printer", "@printer::integer"}} {
		if v := args[c.column]; v != nil && v != "" {
			walk.Sources = append(walk.Sources, bykey.Range(Candidates.Name, c.column, c.value, "label_id"))
			wanted += ` AND ` + c.column + ` = ` + c.value
		}
	}
	if len(walk.Sources) == 0 {
		walk.Sources = []string{`SELECT 0, label_id FROM unprinted_labels`}
	}
	from, order, err := walk.Choose(ctx, s.DB, args)
	return `
		SELECT q.* FROM ` + from + `, LATERAL (
			SELECT l.label_id, l.pieces, i.intent_id, i.created_at, i.finished_at, c.printer
			FROM (SELECT * FROM (SELECT * FROM unprinted_labels WHERE label_id = s.id LIMIT 1) AS c WHERE ` + wanted + `) AS c,
				LATERAL (SELECT * FROM labels WHERE label_id = c.label_id LIMIT 1) AS l,
				LATERAL (SELECT * FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i
			WHERE NOT EXISTS (SELECT FROM label_prints WHERE label_id = l.label_id OFFSET 0) AND ` + condition + ` AND ` + printable + `
			OFFSET 0
		) AS q
		ORDER BY ` + order + ` LIMIT ` + strconv.Itoa(limit), err
}

// format is the format that a candidate's printer takes.
const format = `CASE printer WHEN 0 THEN 'pdf' ELSE 'zpl' END`

// Group counts the queued labels for one kind of printer. Oldest is the time of the first purchase.
type Group struct {
	Kind
	Labels int
	Oldest time.Time
}

// Queue counts the oldest [MaxCounted] labels that are neither printed nor in a wave. If there are more, every kind of
// printer gets a group, so that one printer's backlog does not hide the labels of another.
func (s Service) Queue(ctx context.Context, f Filter) (groups []Group, total int, err error) {
	args := pgx.NamedArgs{}
	queued, err := s.queued(ctx, f, `true`, MaxCounted, args)
	if err != nil {
		return nil, 0, err
	}
	rows, _ := bykey.InOrder(s.DB).Query(ctx, `SELECT `+format+`, printer, count(*), min(finished_at) FROM (`+queued+`) AS q GROUP BY 2 ORDER BY 2`, args)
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

// Unprinted counts an account's labels that are queued or outstanding in a wave. If Capped is true, only the oldest
// [MaxCounted] were counted.
type Unprinted struct {
	ByShipDate map[string]int
	Capped     bool
}

// Unprinted returns the counts by account. There are none without a recent wave, because the warehouse then prints its
// labels elsewhere.
func (s Service) Unprinted(ctx context.Context, accounts []string) (byAccount map[string]Unprinted, _ error) {
	waves, err := s.Recent(ctx)
	if err != nil || len(waves) == 0 {
		return nil, err
	}
	err = bykey.InOrder(s.DB).QueryRow(ctx, `
		SELECT json_object_agg(a.id, (
			SELECT json_build_object('ByShipDate', json_object_agg(day, n), 'Capped', sum(n) = $2)
			FROM (
				SELECT day, count(*) AS n FROM (
					SELECT `+shippable.ShipDate+` AS day
					-- With "=", Postgres might walk the primary key through the labels of all accounts.
					FROM (SELECT label_id FROM unprinted_labels WHERE carrier BETWEEN a.id AND a.id ORDER BY carrier, label_id OFFSET 0) AS c,
						LATERAL (SELECT * FROM labels WHERE label_id = c.label_id LIMIT 1) AS l,
						LATERAL (SELECT * FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i
					WHERE (SELECT printed_at FROM label_prints WHERE label_id = l.label_id) IS NULL AND `+printable+`
					LIMIT $2
				) AS oldest GROUP BY day
			) AS days
		)) FROM unnest($1::text[]) AS a (id)`, accounts, MaxCounted).Scan(&byAccount)
	return byAccount, err
}

// Skip records that the queued labels that were bought before a time have been printed elsewhere. It returns their number.
func (s Service) Skip(ctx context.Context, f Filter, before time.Time, actor string) (int64, error) {
	args := pgx.NamedArgs{"before": before, "actor": actor}
	queued, err := s.queued(ctx, f, `i.finished_at < @before`, MaxSkipped, args)
	if err != nil {
		return 0, err
	}
	return s.skip(ctx, "Labels bought before "+before.Format(time.RFC3339), `
		INSERT INTO label_prints (label_id, printed_at, printed_by) SELECT label_id, now(), @actor FROM (`+queued+`) AS q`, args)
}

// SkipRest is [Service.Skip] for the outstanding labels of a wave.
func (s Service) SkipRest(ctx context.Context, no int64, actor string) (int64, error) {
	return s.skip(ctx, fmt.Sprintf("Wave %d", no), `
		UPDATE label_prints AS p SET printed_at = now(), printed_by = $2 WHERE wave_no = $1 AND `+outstanding, no, actor)
}

func (s Service) skip(ctx context.Context, subject, sql string, args ...any) (n int64, err error) {
	err = s.locked(ctx, func(tx pgx.Tx) error {
		tag, err := execInOrder(ctx, tx, sql, args...)
		if n = tag.RowsAffected(); err != nil || n == 0 {
			return err
		}
		return audit.Record(ctx, tx, audit.SkipPrint, subject, audit.Count(n, "label"))
	})
	return n, err
}

// execInOrder runs a statement as [bykey.InOrder] would.
func execInOrder(ctx context.Context, tx pgx.Tx, sql string, args ...any) (pgconn.CommandTag, error) {
	if tag, err := tx.Exec(ctx, bykey.Settings+bykey.NoSort); err != nil {
		return tag, err
	}
	return tx.Exec(ctx, sql, args...)
}
