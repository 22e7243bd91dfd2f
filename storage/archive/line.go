package archive

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// SQL for the tracking number under which reconciliation groups an invoice line s, and a label l. The archive indexes its
// files by the same keys, and Postgres has indexes on these expressions.
const (
	LineKey     = `reconcile_key(coalesce(nullif(s.tracking_no, ''), nullif(s.master_no, ''), s.carrier_label_id))`
	LabelNumber = `coalesce(nullif(l.tracking_no, ''), l.carrier_label_id)`
	LabelKey    = `reconcile_key(` + LabelNumber + `)`

	// CarriersID is a label's id without the suffix that it gets when the carrier reuses the id. Its indexes cover only HasSuffix.
	CarriersID = `replace(l.carrier_label_id, '~' || l.label_id::text, '')`
	HasSuffix  = `l.carrier_label_id LIKE '%~%'`
)

// Line is a row of the dataset [InvoiceLines]. Dates are days since 1970. As with [Order], only an optional field can
// be added.
type Line struct {
	InvoiceID   int64  `parquet:"invoice_id"`
	Carrier     string `parquet:"carrier"`
	Account     string `parquet:"account"`
	InvoiceNo   string `parquet:"invoice_no"`
	InvoiceDate int32  `parquet:"invoice_date,date"`
	Currency    string `parquet:"currency"`

	FileID         int64  `parquet:"file_id"`
	RowNo          int32  `parquet:"row_no"`
	LineNo         string `parquet:"line_no"`
	Kind           string `parquet:"kind"`
	Correction     bool   `parquet:"correction"`
	Informative    bool   `parquet:"informative"`
	TrackingNo     string `parquet:"tracking_no"`
	MasterNo       string `parquet:"master_no"`
	OriginalNo     string `parquet:"original_no"`
	CarrierLabelID string `parquet:"carrier_label_id"`
	Reference      string `parquet:"reference"`
	ShipDate       *int32 `parquet:"ship_date,optional,date"`
	ChargeText     string `parquet:"charge_text"`
	Cents          int64  `parquet:"cents"`
}

var lineColumns = []string{
	"invoice_id", "file_id", "row_no", "line_no", "kind", "correction", "informative", "tracking_no", "master_no", "original_no",
	"carrier_label_id", "reference", "ship_date", "charge_text", "cents",
}

func (l *Line) values() []any {
	var shipDate *time.Time
	if l.ShipDate != nil {
		shipDate = new(time.Unix(0, 0).UTC().AddDate(0, 0, int(*l.ShipDate)))
	}
	return []any{
		l.InvoiceID, l.FileID, l.RowNo, l.LineNo, l.Kind, l.Correction, l.Informative, l.TrackingNo, l.MasterNo, l.OriginalNo,
		l.CarrierLabelID, l.Reference, shipDate, l.ChargeText, l.Cents,
	}
}

// Lines brings archived invoice lines back, in a temporary table. A query must have the same snapshot as the [Lines.Load]
// for it, or a line that is archived meanwhile would be missed or seen twice.
type Lines struct {
	tx     pgx.Tx
	loaded []int32
}

// NewLines returns a Lines that has loaded nothing.
func NewLines(tx pgx.Tx) *Lines { return &Lines{tx: tx, loaded: []int32{}} }

// Relation is what to select from instead of invoice_lines, to include the lines that have been loaded.
func (l *Lines) Relation() string {
	if len(l.loaded) == 0 {
		return `invoice_lines`
	}
	return `(TABLE invoice_lines UNION ALL TABLE loaded_lines)`
}

// Loaded returns the table that has only the loaded lines, or "" if there are none. l may be nil.
func (l *Lines) Loaded() string {
	if l == nil || len(l.loaded) == 0 {
		return ""
	}
	return `loaded_lines`
}

// Load adds the lines of the files f that meet a condition, unless it has them. If indexed is true in the first call
// that finds a file, the lines get the indexes of invoice_lines.
func (l *Lines) Load(ctx context.Context, indexed bool, condition string, args ...any) error {
	files, err := Files(ctx, l.tx, fmt.Sprintf(`f.file_id <> ALL ($%d) AND %s`, len(args)+1, condition), append(args, l.loaded)...)
	if err != nil || len(files) == 0 {
		return err
	}
	store, err := Located(ctx, l.tx)
	if err != nil {
		return err
	}
	if len(l.loaded) == 0 {
		including := map[bool]string{true: ` INCLUDING INDEXES`}[indexed]
		if _, err := l.tx.Exec(ctx, `CREATE TEMPORARY TABLE loaded_lines (LIKE invoice_lines`+including+`)`); err != nil {
			return fmt.Errorf("making room for archived lines: %w", err)
		}
	}
	for _, f := range files {
		lines, err := decoded(ctx, store, f, Decode[Line])
		if err != nil {
			return err
		}
		source := pgx.CopyFromSlice(len(lines), func(i int) ([]any, error) { return lines[i].values(), nil })
		if _, err := l.tx.CopyFrom(ctx, pgx.Identifier{"loaded_lines"}, lineColumns, source); err != nil {
			return fmt.Errorf("loading %s: %w", f.Key(), err)
		}
		l.loaded = append(l.loaded, f.ID)
	}
	_, err = l.tx.Exec(ctx, `ANALYZE loaded_lines`)
	return err
}

// Beginner is a pool, a connection or a transaction.
type Beginner interface {
	Begin(ctx context.Context) (pgx.Tx, error)
}

// WithLines runs a read in a transaction that has the lines of the files f that meet a condition. It passes the
// relation to select from.
func WithLines(ctx context.Context, db Beginner, read func(tx pgx.Tx, relation string) error, condition string, args ...any) error {
	tx, err := db.Begin(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // This drops the table.
	if _, nested := db.(pgx.Tx); !nested {
		if _, err := tx.Exec(ctx, `SET TRANSACTION ISOLATION LEVEL REPEATABLE READ`); err != nil {
			return err
		}
	}
	lines := NewLines(tx)
	if err := lines.Load(ctx, false, condition, args...); err != nil {
		return err
	}
	return read(tx, lines.Relation())
}
