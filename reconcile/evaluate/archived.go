package evaluate

import (
	"context"
	"fmt"
	"strings"

	"waybill/storage/archive"
)

// Archived labels are in the view all_labels. Archived lines are loaded before any query that could select them, so an
// evaluation has the same result as if nothing had been archived.

func (e *evaluation) openArchive(ctx context.Context) error {
	if e.mode == isolatedPreview {
		return nil
	}
	var archived bool
	err := e.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM archive_files WHERE carrier = ANY ($1))`, e.partners.Billers).Scan(&archived)
	if archived {
		e.archived = archive.NewLines(e.conn)
	}
	return err
}

// load brings back the lines of those of the partners' files f that meet a condition. Its arguments begin at $2.
func (e *evaluation) load(ctx context.Context, condition string, args ...any) error {
	if e.archived == nil {
		return nil
	}
	if err := e.archived.Load(ctx, e.inRanges(), `f.carrier = ANY ($1) AND `+condition, append([]any{e.partners.Billers}, args...)...); err != nil {
		return fmt.Errorf("reading archived invoice lines: %w", err)
	}
	return nil
}

// withLines replaces the placeholder {lines} in a query with the stored lines, including those that have been loaded.
func (e *evaluation) withLines(query string) string {
	relation := "invoice_lines"
	if e.archived != nil {
		relation = e.archived.Relation()
	}
	return strings.ReplaceAll(query, "{lines}", relation)
}
