package store

import (
	"context"
	"slices"

	"waybill/reconcile/ingest"
	"waybill/storage/accountid"
)

// Names returns the current and former names of the carrier accounts. Invoices, labels and findings are
// stored under an account's id, so that a rename does not separate them.
func (s *Store) Names(ctx context.Context) (accountid.History, error) {
	return accountid.Load(ctx, s.db)
}

// CarrierID returns the id under which a carrier's current or former name is stored. An empty name stays empty.
func (s *Store) CarrierID(ctx context.Context, name string) (string, error) {
	if name == "" {
		return "", nil
	}
	names, err := s.Names(ctx)
	return names.ID(name), err
}

// byID returns a copy of the entries with ids in place of their names.
func byID(names accountid.History, entries []ingest.Entry) []ingest.Entry {
	entries = slices.Clone(entries)
	for i := range entries {
		entries[i].Name = names.ID(entries[i].Name)
	}
	return entries
}
