package archiver

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/storage/archive"
	"waybill/storage/audit"
)

// eraseMessages removes the carrier's text, which may quote an address, and reports whether the order had any.
func eraseMessages(o *archive.Order) (erased bool) {
	erased = o.CarrierMessage != nil && *o.CarrierMessage != ""
	o.CarrierMessage = nil
	for i := range o.Labels {
		if l := &o.Labels[i]; l.VoidMessage != "" {
			l.VoidMessage, l.Revision, erased = "", l.Revision+1, true
		}
	}
	return erased
}

// EraseMessages replaces the files in which releases up to 0.5.0 left carriers' messages, and returns their number. It is safe
// to repeat. No run does this by itself, because programs that load each new file would count the orders twice.
func (a *Archiver) EraseMessages(ctx context.Context) (replaced int64, err error) {
	if err := a.begin(ctx); err != nil {
		return 0, explain(err)
	}
	files, err := archive.Files(ctx, a.db, `f.dataset = 'orders'`)
	if err != nil {
		return 0, err
	}
	for _, f := range files {
		orders, err := a.withoutMessages(ctx, f)
		if err == nil && orders == nil {
			continue
		}
		if err == nil {
			err = a.move(ctx, func(tx pgx.Tx) error { return a.replace(ctx, tx, f, orders) })
		}
		if err != nil {
			return replaced, explain(fmt.Errorf("replacing %s: %w", f.Key(), err))
		}
		replaced++
	}
	return replaced, nil
}

// withoutMessages returns the orders for a file's replacement, or nil if it needs none.
func (a *Archiver) withoutMessages(ctx context.Context, f archive.File) ([]archive.Order, error) {
	content, err := f.Read(ctx, a.store)
	if err != nil {
		return nil, err
	}
	orders, err := archive.Decode[archive.Order](content)
	changed := archive.Checksum(content) != f.SHA256 // An interrupted replacement has not been recorded.
	for i := range orders {
		changed = eraseMessages(&orders[i]) || changed
	}
	if !changed {
		return nil, err
	}
	return orders, err
}

// replace deletes a file once its successor is verified and can be found without the database. The rows keep their positions.
func (a *Archiver) replace(ctx context.Context, tx pgx.Tx, old archive.File, orders []archive.Order) error {
	f := old
	size, err := writeRows(ctx, a, &f, orders)
	if err != nil {
		return err
	}
	if err := recordSuccessor(ctx, tx, f, size); err != nil {
		return err
	}
	if err := audit.Record(ctx, tx, audit.EraseArchivedMessages, old.Key(), "replaced by "+f.Key()); err != nil {
		return err
	}
	if err := a.put(ctx, old.SuccessorKey(), []byte(f.SHA256)); err != nil {
		return err
	}
	for _, key := range []string{old.StagingKey(), old.Key()} {
		if err := a.delete(ctx, key); err != nil {
			return err
		}
	}
	return a.markLatest(ctx, tx)
}

// recordSuccessor stores the checksum and size that a file has now, and has it published again.
func recordSuccessor(ctx context.Context, tx pgx.Tx, f archive.File, size int) error {
	_, err := tx.Exec(ctx, `UPDATE archive_files SET sha256 = $2, bytes = $3, published = false WHERE file_id = $1`, f.ID, f.SHA256, size)
	return err
}
