package evaluate

import (
	"context"
	"fmt"

	"waybill/reconcile/internal/record"
)

// The rows of reconcile_results are too many for one transaction. Each row therefore has the numbers of the runs that add and
// remove it, and a run's changes take effect when the checkpoint gets its number.

// isPublished is true of a row "r" of reconcile_results that belongs to the latest finished run.
var isPublished = record.Published("@run::bigint")

// writeResults stores the results of this run, without any effect until [evaluation.saveCheckpoint].
func (e *evaluation) writeResults(ctx context.Context) error {
	replaced := pages{
		columns: `key`, from: `replaced_keys`, where: `true`, order: []column{{"key", "text"}},
		writes: []string{`UPDATE reconcile_results SET removed_by = @run::bigint + 1 WHERE carrier = @carrier AND key = ANY (ARRAY(SELECT key FROM page))`},
	}
	if e.previous == nil {
		replaced.from, replaced.where = `reconcile_results`, `carrier = @carrier`
	}
	return inOrder(ctx, e.tidyResults, e.inPages(replaced), e.overBlocks("staged_results", `
		INSERT INTO reconcile_results (carrier, added_by, `+resultColumns+`)
		SELECT @carrier, @run::bigint + 1, `+resultColumns+` FROM staged_results WHERE `+inBlocks))
}

// tidyResults undoes the writes of an interrupted run, and deletes the rows that finished runs have removed.
func (e *evaluation) tidyResults(ctx context.Context) error {
	const remove = `DELETE FROM reconcile_results`
	for _, c := range []struct{ change, condition string }{
		{remove, `added_by > @run::bigint ORDER BY added_by`},
		{`UPDATE reconcile_results SET removed_by = NULL`, `removed_by > @run::bigint ORDER BY removed_by`},
		{remove, `removed_by <= @run::bigint ORDER BY removed_by`},
	} {
		for rows := e.conn.rangeRows; rows == e.conn.rangeRows; {
			tag, err := e.conn.Exec(ctx, c.change+` WHERE ctid = ANY (ARRAY(
				SELECT ctid FROM reconcile_results WHERE carrier = @carrier AND `+c.condition+` LIMIT @range_rows))`, e.args())
			if rows = tag.RowsAffected(); err == nil {
				err = e.conn.count(ctx, rows)
			}
			if err != nil {
				return fmt.Errorf("removing outdated results: %w", err)
			}
		}
	}
	return nil
}
