// Package fetch owns the document state of labels. It downloads the documents and customs forms that
// did not come with a purchase, and tells readers why one is missing.
package fetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/groupcommit"
	"waybill/internal/monitor"
	"waybill/outbox/internal/txn"
	"waybill/storage/document"
)

// The states of a label's document.
const (
	Stored = "stored"
	Due    = "due"
	None   = "none" // The label must be printed from the carrier's portal.
)

// InitialState returns the document state of a label that has just been bought.
func InitialState(l *carrier.Label) string {
	switch {
	case l.Failure != "":
		return None
	case len(l.Document.Content) == 0 || FormsDue(l),
		slices.ContainsFunc(l.Pieces, func(p carrier.LabelPiece) bool { return len(p.Document.Content) == 0 }):
		return Due
	default:
		return Stored
	}
}

// FormsDue reports whether one of the label's forms came without content.
func FormsDue(l *carrier.Label) bool {
	return slices.ContainsFunc(l.Forms, func(f carrier.Form) bool { return len(f.Document.Content) == 0 })
}

// Config configures a Store. All fields are required.
type Config struct {
	Txn    txn.Runner
	Files  *document.Store
	Batch  groupcommit.Config
	Logger *zap.Logger

	// Fallbacks counts the labels whose files object storage did not take.
	Fallbacks prometheus.Counter
}

// Store reads and writes documents together with their label's state.
type Store struct {
	Config

	saving *groupcommit.Batcher[update, struct{}]
}

// NewStore starts a Store whose transactions run on ctx.
func NewStore(ctx context.Context, cfg Config) *Store {
	cfg.Logger = monitor.Throttle(cfg.Logger)
	s := &Store{Config: cfg}
	s.saving = groupcommit.NewWeighed(ctx, cfg.Batch, func(u update) int { return document.Size(u.files) }, s.saveAll)
	return s
}

// Close commits the queued updates and stops.
func (s *Store) Close(ctx context.Context) error { return s.saving.Close(ctx) }

// Stage offers files to object storage. Those that it does not take are stored in Postgres.
func (s *Store) Stage(ctx context.Context, files []document.File, limit time.Duration) {
	err := s.Files.Stage(ctx, files, limit)
	if err == nil {
		return
	}
	s.Fallbacks.Inc()
	if !errors.Is(err, document.ErrStorage) {
		s.Logger.Warn("object storage failed; storing documents in Postgres", zap.Error(err))
	}
}

// update is the result of a job: files, if any, and the label's new document state.
type update struct {
	labelID uuid.UUID
	files   []document.File
	state   string
}

// Save commits a label's files and its new state. It does nothing unless the document is due.
func (s *Store) Save(ctx context.Context, labelID uuid.UUID, files []document.File, state string) error {
	s.Stage(ctx, files, txn.Timeout)
	if _, err := s.saving.Do(ctx, update{labelID, files, state}); err != nil {
		return fmt.Errorf("storing the document of label %s: %w", labelID, err)
	}
	return nil
}

// saveFailures commits the number of failed attempts of a download.
func (s *Store) saveFailures(ctx context.Context, labelID uuid.UUID, failures int) error {
	return s.Txn.InTx(ctx, "document", func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `UPDATE labels SET document_failures = $2 WHERE label_id = $1 AND document_failures < $2`, labelID, failures)
		return err
	})
}

func (s *Store) saveAll(ctx context.Context, items []update) ([]struct{}, error) {
	return make([]struct{}, len(items)), s.Txn.ForBatches().InTx(ctx, "document", func(ctx context.Context, tx pgx.Tx) error {
		return save(ctx, tx, items)
	})
}

func save(ctx context.Context, tx pgx.Tx, items []update) error {
	rows, _ := tx.Query(ctx, `
		UPDATE labels AS l SET document_state = t.state, forms_due = l.forms_due AND t.state <> 'stored'
		FROM (
			SELECT * FROM unnest($1::uuid[], $2::text[]) WITH ORDINALITY AS t (label_id, state, n) ORDER BY label_id
		) AS t
		-- Not "= 'due'", which would let the planner scan the index of all missing documents.
		WHERE `+bykey.Match("l.label_id", "t.label_id")+` AND starts_with(l.document_state, 'due')
			-- A label whose forms are still due may have its own document already.
			AND NOT (t.state = 'due' AND EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id LIMIT 1 OFFSET 0))
		RETURNING t.n`,
		columns.Values(items, func(u *update) uuid.UUID { return u.labelID }),
		columns.Values(items, func(u *update) string { return u.state }))
	var files []document.File
	var n int
	if _, err := pgx.ForEachRow(rows, []any{&n}, func() error {
		files = append(files, items[n-1].files...)
		return nil
	}); err != nil {
		return err
	}
	return document.Insert(ctx, tx, files)
}
