package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// Seen is what a user saw of findings, by id. A finding that is missing from a map is not compared with it.
type Seen struct {
	States map[string]reconcile.State
	// Digests has each [reconcile.Finding.Digest].
	Digests map[string]string
}

// CheckSeen locks the findings of a decision, and refuses it if one differs from what the user saw. The store must be on the
// decision's transaction. It returns the ids that are left to decide: a changed finding is omitted if the same actor has already
// given it this decision, so that a request can be repeated.
func (s *Store) CheckSeen(ctx context.Context, d Decision, seen Seen) (ids []string, err error) {
	if len(seen.States)+len(seen.Digests) == 0 || d.Action == Note {
		return d.IDs, nil
	}
	actor, why, err := signature(d.Actor, d.Why)
	if err := cmp.Or(d.validate(), err, checkText(d.IDs...)); err != nil {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, `
		WITH locked AS MATERIALIZED (SELECT finding_id, state FROM findings WHERE finding_id = ANY ($1) ORDER BY finding_id FOR UPDATE)
		SELECT finding_id FROM locked f WHERE state = $2 AND (
			SELECT coalesce(action, $3) = $3 AND strpos(why, $5) > 0 -- A credit adds to the reason, and so did an earlier release's write-off.
			FROM finding_changes c WHERE c.finding_id = f.finding_id AND actor = $4 ORDER BY change_id DESC LIMIT 1)`,
		d.IDs, d.Action.State(), d.Action, actor, why)
	repeats, repeatsErr := pgx.CollectRows(rows, pgx.RowTo[string])
	findings, err := s.candidates(ctx, `finding_id = ANY ($1)`, d.IDs)
	if err := cmp.Or(repeatsErr, err); err != nil {
		return nil, err
	}
	ids = slices.Clone(d.IDs)
	for _, f := range findings {
		if err := seen.check(f, d.Action); err != nil {
			if !slices.Contains(repeats, f.ID) {
				return nil, err
			}
			ids = slices.DeleteFunc(ids, func(id string) bool { return id == f.ID })
		}
	}
	return ids, nil
}

// check treats new and open as one state, because a nightly run turns one into the other.
func (s Seen) check(f Candidate, action Action) error {
	waiting := func(s reconcile.State) bool { return s == reconcile.New || s == reconcile.Open }
	if state, ok := s.States[f.ID]; ok && state != f.State && (!waiting(state) || !waiting(f.State)) {
		return conflict("%s is now %s, so reload it and decide again", f.Name(), f.State)
	}
	// Other decisions cover the stored amount. A credit would also settle what an undone allocation has opened since the last evaluation.
	grown := action == Credit && f.OpenCents-f.recorded > f.Outstanding()
	if digest, ok := s.Digests[f.ID]; ok && (digest != f.Digest() || grown) {
		return conflict("the amounts of %s have changed since they were shown, so reload it and decide again", f.Name())
	}
	return nil
}
