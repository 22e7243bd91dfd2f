package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"waybill/reconcile"
)

// Lookup returns the findings that have the given ids, including the informational ones, which are not stored.
// It evaluates all history and changes nothing.
func (s Service) Lookup(ctx context.Context, ids []string) (map[string]reconcile.Finding, error) {
	session, err := Open(ctx, s.Config, DryRun)
	if err != nil {
		return nil, err
	}
	defer session.Close(ctx)
	names, err := session.Billers(ctx)
	if err != nil {
		return nil, err
	}
	found := make(map[string]reconcile.Finding)
	for _, name := range names {
		r, err := session.Saved(ctx, name)
		r.RangeRows = s.RangeRows
		if r.Books = true; err == nil && r.AsOf != 0 && len(found) < len(ids) {
			_, err = session.Evaluate(ctx, r, func(f reconcile.Finding) error {
				if slices.Contains(ids, f.ID) {
					found[f.ID] = f
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, ErrNeverRun) {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return found, nil
}
