package objectstore

import (
	"context"
	"fmt"
	"slices"

	"waybill/internal/storeprobe"
)

// probePrefix begins the key of a test object. Like the marker, it sorts after all documents, and [ParseKeys]
// ignores it. A test object is therefore never taken for an orphan, or for another database's document.
const probePrefix = "waybill-probe-"

// Probe tries a worker's operations on a test object, in a store that [Stores.Status] has just described. Unless this
// database owns the store, it writes nothing and returns an error that matches [storeprobe.ErrNotTried].
func (s *Stores) Probe(ctx context.Context, store StoreStatus) error {
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(records, func(r record) bool { return r.location == store.Location })
	if i < 0 || store.State != Owner {
		return fmt.Errorf("%w: %w", storeprobe.ErrNotTried, ErrNotOwner)
	}
	b, err := s.bucket(records[i])
	if err != nil {
		return err
	}
	// The state is a worker's last result, and another database may have taken the store over since.
	switch m, err := readMarker(ctx, b); {
	case err != nil:
		return err
	case m.Owner != records[i].confirmed.Owner:
		return fmt.Errorf("%w: %w", storeprobe.ErrNotTried, ErrNotOwner)
	}
	return storeprobe.Run(ctx, b, probePrefix, func() ([]string, error) { return b.List(ctx, probePrefix, sampleSize) })
}
