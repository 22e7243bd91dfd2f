// Package wave records which labels the console has printed, so that no label is skipped or put on two boxes.
//
// A label gets a row in label_prints when it joins a wave, when it is first printed outside one, or when its departure
// is acknowledged. The queue is the printable labels that have no row. They are found through [Candidates], which also has a label
// that commits late, is settled after days or is released from a hold.
//
// Taking a wave and printing it are separate steps. A label stays outstanding in its wave until its document has been handed
// over, so a wave that was abandoned or only partly printed stays visible.
package wave

import (
	"context"
	"errors"
	"strconv"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/order/printing"
	"waybill/storage/audit"
)

// The refusals. Their messages are written for the user.
var (
	ErrNotFound = errors.New("wave not found")
	ErrEmpty    = errors.New("no label is left to print, so no wave was created. Another supervisor may have taken the labels")
)

// Service takes and prints waves.
type Service struct {
	DB      *pgxpool.Pool
	Printer *printing.Printer
}

// Wave is a set of labels that one supervisor has taken to print.
type Wave struct {
	No        int64
	Format    carrier.Format
	CreatedBy string
	CreatedAt time.Time

	// Intents are in the order of printing.
	Intents []uuid.UUID

	// Outstanding counts the labels that should be printed and have not been.
	Outstanding int
}

// locked runs a transaction that no other change to label_prints overlaps.
func (s Service) locked(ctx context.Context, change func(pgx.Tx) error) error {
	return pgx.BeginTxFunc(ctx, s.DB, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		// A frozen process must not stop all printing.
		if _, err := tx.Exec(ctx, `
			SELECT set_config('idle_in_transaction_session_timeout', '10s', true), pg_advisory_xact_lock('waves'::regclass::oid::integer, 0)`); err != nil {
			return err
		}
		return change(tx)
	})
}

// Take puts the oldest queued labels for one kind of printer into a new wave, and returns its number. A repeat with the
// same key returns the same wave.
func (s Service) Take(ctx context.Context, f Filter, kind Kind, key, actor string) (no int64, err error) {
	args := pgx.NamedArgs{"printer": kind.DPI, "format": string(kind.Format), "pieces": printing.MaxPieces}
	queued, err := s.queued(ctx, f, format+` = @format`, printing.MaxLabels, args)
	if err != nil {
		return 0, err
	}
	err = s.locked(ctx, func(tx pgx.Tx) error {
		if err := tx.QueryRow(ctx, `SELECT wave_no FROM waves WHERE request_key = $1`, key).Scan(&no); !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		if err := tx.QueryRow(ctx, `
			INSERT INTO waves (wave_no, request_key, format, created_by) SELECT coalesce(max(wave_no), 0) + 1, $1, $2, $3 FROM waves
			RETURNING wave_no`, key, string(kind.Format), actor).Scan(&no); err != nil {
			return err
		}
		args["wave"] = no
		tag, err := execInOrder(ctx, tx, `
			INSERT INTO label_prints (label_id, wave_no, position)
			SELECT label_id, @wave, row_number() OVER (ORDER BY created_at, intent_id)
			FROM (
				SELECT *, sum(pieces) OVER (ORDER BY label_id) AS total FROM (`+queued+`) AS q
			) AS q
			WHERE total <= @pieces`, args)
		if err != nil {
			return err
		}
		if tag.RowsAffected() == 0 {
			return ErrEmpty
		}
		return audit.Record(ctx, tx, audit.CreateWave, strconv.FormatInt(no, 10), audit.Count(tag.RowsAffected(), "label"))
	})
	return no, err
}

// outstanding is the condition that the label of p, a row of label_prints, still has to be printed. With IS NULL, Postgres
// might read the index of all labels that their waves never printed.
var outstanding = `num_nulls(p.printed_at) = 1 AND EXISTS (
	SELECT FROM labels AS l JOIN label_intents AS i USING (intent_id) WHERE l.label_id = p.label_id AND ` + printable + ` OFFSET 0)`

// Get returns one wave.
func (s Service) Get(ctx context.Context, no int64) (Wave, error) {
	waves, err := s.read(ctx, `wave_no = $1`, no)
	if err != nil {
		return Wave{}, err
	}
	if len(waves) == 0 {
		return Wave{}, ErrNotFound
	}
	return waves[0], nil
}

// recentWaves is the number of waves that are listed even if they have been printed.
const recentWaves = 20

// Recent returns the latest waves of the last [records.RecentDays], and all that have outstanding labels, newest first.
func (s Service) Recent(ctx context.Context) ([]Wave, error) {
	if err := Candidates.CatchUp(ctx, s.DB, time.Time{}); err != nil {
		return nil, err
	}
	return s.read(ctx, `wave_no = ANY (ARRAY(
		SELECT wave_no FROM (SELECT * FROM waves ORDER BY wave_no DESC LIMIT $1) AS latest WHERE created_at > now() - `+recent+`
		UNION ALL
		SELECT wave_no FROM (SELECT DISTINCT wave_no FROM unprinted_labels WHERE wave_no IS NOT NULL OFFSET 0) AS c
		WHERE EXISTS (SELECT FROM label_prints AS p WHERE p.wave_no = c.wave_no AND `+outstanding+` OFFSET 0)
	))`, recentWaves)
}

// Unreliable reports whether the queue may hold labels that are already on boxes. That is so before the first recent wave, and
// before the first wave after a restore of the database.
func (s Service) Unreliable(ctx context.Context) (unreliable bool, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT NOT EXISTS (
			SELECT FROM (SELECT created_at FROM waves ORDER BY wave_no DESC LIMIT 1) AS latest
			WHERE created_at > greatest(now() - `+recent+`, (SELECT max(coalesce(ended_at, 'infinity')) FROM recoveries))
		)`).Scan(&unreliable)
	return unreliable, err
}

func (s Service) read(ctx context.Context, condition string, args ...any) ([]Wave, error) {
	rows, _ := bykey.InOrder(s.DB).Query(ctx, `
		SELECT wave_no, format, created_by, created_at,
			ARRAY(SELECT (SELECT intent_id FROM labels WHERE label_id = p.label_id) FROM label_prints AS p WHERE wave_no = w.wave_no ORDER BY position),
			(SELECT count(*) FROM label_prints AS p WHERE wave_no = w.wave_no AND `+outstanding+`)
		FROM waves AS w WHERE `+condition+` ORDER BY wave_no DESC`, args...)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Wave])
}
