package wave

import (
	"context"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/order/printing"
	"waybill/outbox/shippable"
)

// Piece is the label of one box, and what is known about its prints.
type Piece struct {
	printing.Piece

	IntentID uuid.UUID
	Order    string

	// Position is the label's number in its wave, or 0.
	Position int

	// PrintedAt is the piece's latest print in the console. It is nil if the piece is still to print there.
	PrintedAt *time.Time

	// DownloadedAt identifies the download of the wave that has the piece. It is nil if there is none.
	DownloadedAt *time.Time

	// Fetched is true if an application has fetched the piece. MayLeave is true if the parcel is neither stopped nor scanned.
	Fetched, Scanned, MayLeave bool
}

// Pieces are in the order of printing.
type Pieces []Piece

func (all Pieces) where(keep func(Piece) bool) Pieces {
	return slices.DeleteFunc(slices.Clone(all), func(p Piece) bool { return !keep(p) })
}

// Intents returns each of the pieces' intents once.
func (all Pieces) Intents() []uuid.UUID {
	return slices.Compact(columns.Values(all, func(p *Piece) uuid.UUID { return p.IntentID }))
}

// Between returns the pieces of the labels from one position to another, inclusive.
func (all Pieces) Between(first, last int) Pieces {
	return all.where(func(p Piece) bool { return p.Position >= first && p.Position <= last })
}

// Unprinted returns the pieces that the console still has to print, whether or not they may leave.
func (all Pieces) Unprinted() Pieces {
	return all.where(func(p Piece) bool { return p.PrintedAt == nil })
}

// Divide separates the pieces that a wave prints now from the fetched ones that it offers separately. It leaves out the
// pieces that may not leave.
func (all Pieces) Divide(withFetched bool) (now, fetched Pieces) {
	all = all.where(func(p Piece) bool { return p.MayLeave })
	return all.where(func(p Piece) bool { return withFetched || !p.Fetched }), all.where(func(p Piece) bool { return !withFetched && p.Fetched })
}

// After returns the pieces that a paper jam has destroyed if the given one is the last good piece. These are the rest of its
// download. If that rest has already been downloaded again, they are the pieces of that later download, which must have jammed on its
// first page. Pieces of other downloads are on their boxes, and so are those that were printed on their own afterwards.
func (all Pieces) After(position, no int) Pieces {
	i := slices.IndexFunc(all, func(p Piece) bool { return p.Position == position && p.No == no })
	if i < 0 || all[i].DownloadedAt == nil {
		return nil
	}
	later := all[i+1:].where(func(p Piece) bool { return p.DownloadedAt != nil && !p.DownloadedAt.Before(*all[i].DownloadedAt) })
	if len(later) == 0 {
		return nil
	}
	jammed := *slices.MinFunc(later, func(a, b Piece) int { return a.DownloadedAt.Compare(*b.DownloadedAt) }).DownloadedAt
	return later.where(func(p Piece) bool { return p.DownloadedAt.Equal(jammed) && p.PrintedAt.Equal(jammed) })
}

type querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// readPieces returns the pieces of the intents' labels. A label without rows in piece_prints was printed whole, or not at all.
func readPieces(ctx context.Context, db querier, intents []uuid.UUID) (Pieces, error) {
	rows, _ := db.Query(ctx, `
		SELECT l.label_id, n.no, l.intent_id, coalesce(l.order_text, l.order_id::text), coalesce(p.position, 0),
			CASE WHEN pp.label_id IS NULL THEN p.printed_at ELSE pp.printed_at END,
			CASE WHEN pp.label_id IS NULL THEN p.printed_at ELSE pp.downloaded_at END,
			EXISTS (SELECT FROM piece_fetches WHERE label_id = l.label_id AND piece_no = n.no OFFSET 0), l.scanned, l.may_leave
		FROM unnest($1::uuid[]) WITH ORDINALITY AS t (intent_id, place)
		CROSS JOIN LATERAL (
			SELECT *, `+shippable.Scanned("l")+` AS scanned, `+mayLeave+` AS may_leave FROM labels AS l WHERE intent_id = t.intent_id AND lost_no = 0 LIMIT 1
		) AS l
		LEFT JOIN LATERAL (SELECT * FROM label_prints WHERE label_id = l.label_id LIMIT 1) AS p ON true
		CROSS JOIN LATERAL generate_series(1, l.pieces::integer) AS n (no)
		LEFT JOIN LATERAL (SELECT * FROM piece_prints WHERE label_id = l.label_id AND piece_no = n.no LIMIT 1) AS pp ON true
		ORDER BY t.place, n.no`, intents)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Piece])
}

// Pieces returns the pieces of the intents' labels.
func (s Service) Pieces(ctx context.Context, intents []uuid.UUID) (Pieces, error) {
	return readPieces(ctx, bykey.InOrder(s.DB), intents)
}

// setPrints gives the changed pieces new times, and stores the other pieces of their labels as they are.
func setPrints(ctx context.Context, tx pgx.Tx, all, changed Pieces, actor string, change func(*Piece)) error {
	pieces, labels := map[printing.Piece]bool{}, map[uuid.UUID]bool{}
	for _, p := range changed {
		pieces[p.Piece], labels[p.LabelID] = true, true
	}
	all = all.where(func(p Piece) bool { return labels[p.LabelID] })
	for i := range all {
		if pieces[all[i].Piece] {
			change(&all[i])
		}
	}
	t := columns.Unnest(all,
		columns.Of("label_id", "uuid", func(p *Piece) uuid.UUID { return p.LabelID }),
		columns.Of("piece_no", "smallint", func(p *Piece) int { return p.No }),
		columns.Of("printed_at", "timestamptz", func(p *Piece) *time.Time { return p.PrintedAt }),
		columns.Of("downloaded_at", "timestamptz", func(p *Piece) *time.Time { return p.DownloadedAt }))
	// Writing label_prints also marks the labels for the derived tables.
	sql := `
		WITH t AS (SELECT * FROM ` + t.As("t") + `), whole AS (
			INSERT INTO label_prints AS p (label_id, printed_at, printed_by) SELECT DISTINCT label_id, now(), ` + t.Param(actor) + `::text FROM t
			ON CONFLICT (label_id) DO UPDATE
			SET printed_at = coalesce(p.printed_at, now()), printed_by = coalesce(p.printed_by, excluded.printed_by),
				pulled_at = CASE WHEN NOT EXISTS (SELECT FROM t WHERE t.label_id = p.label_id AND t.printed_at = now()) THEN p.pulled_at END
		)
		INSERT INTO piece_prints (` + t.Names() + `) TABLE t
		ON CONFLICT (label_id, piece_no) DO UPDATE SET printed_at = excluded.printed_at, downloaded_at = excluded.downloaded_at`
	_, err := tx.Exec(ctx, sql, t.Args()...)
	return err
}

// changePieces runs a change of the intents' pieces, which it has read under the lock. now is the time of the transaction.
func (s Service) changePieces(ctx context.Context, intents []uuid.UUID, change func(tx pgx.Tx, all Pieces, now time.Time) error) error {
	return s.locked(ctx, func(tx pgx.Tx) error {
		var now time.Time
		if err := tx.QueryRow(ctx, `SELECT now(), set_config('jit', 'off', true)`).Scan(&now, nil); err != nil {
			return err
		}
		all, err := readPieces(ctx, tx, intents)
		if err != nil {
			return err
		}
		return change(tx, all, now)
	})
}
