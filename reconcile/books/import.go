package books

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/store"
)

// ImportOptions completes the options for reading a file with the accounts that the database knows.
func (b Books) ImportOptions(ctx context.Context, o ingest.Options) (ingest.Options, error) {
	o, err := withAccounts(ctx, store.New(b.DB), o)
	if err != nil {
		return o, err
	}
	return store.New(b.DB).ReadingOptions(ctx, o, "")
}

func withAccounts(ctx context.Context, s *store.Store, o ingest.Options) (ingest.Options, error) {
	names, namesErr := s.Names(ctx)
	entries, err := s.Entries(ctx, o.Entries)
	o.Entries, o.IDs = entries, names.IDs()
	return o, cmp.Or(namesErr, err)
}

// Imported is the outcome of [Books.Import].
type Imported struct {
	Files []store.File
	// Stale has an entry for each account that the files affect. It is nil if the account's findings are up to date. Otherwise
	// nothing is lost, because the next run reads the stored lines.
	Stale map[string]error
}

// Import stores an invoice file, and evaluates its accounts as of today. An account's first evaluation uses the
// initial settings.
func (b Books) Import(ctx context.Context, in store.Ingestion, initial evaluate.Settings) (out Imported, err error) {
	err = b.Turns.run(ctx, func() (err error) {
		out.Files, err = store.New(b.DB).Ingest(ctx, in)
		return err
	})
	if err != nil {
		return out, err
	}
	out.Stale = make(map[string]error)
	for _, f := range out.Files {
		for _, id := range append(slices.Collect(maps.Keys(f.IDs)), f.EarlierCarriers...) {
			if _, done := out.Stale[id]; !done {
				out.Stale[id] = b.refreshToday(ctx, id, b.Now(), initial)
			}
		}
	}
	return out, nil
}

func (b Books) refreshToday(ctx context.Context, id string, now time.Time, initial evaluate.Settings) error {
	return b.Turns.evaluate(ctx, func() error { return b.Evaluator.RefreshToday(ctx, id, now, initial) })
}
