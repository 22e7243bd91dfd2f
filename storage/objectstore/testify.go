package objectstore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"waybill/storage/lineage"
)

const (
	// ownerPause is the longest time between two writes of a running owner. A marker that has stayed unchanged for
	// longer shows that no other copy of the database is in use.
	ownerPause = advanceEvery + leaseFor + MaintainEvery + time.Second

	// maxLateObjects exceeds the uploads between two writes of the marker, at peak load.
	maxLateObjects = 50_000
)

// Testify reports what the configured store knows about a database whose server has changed. It implements [lineage.Store].
func (s *Stores) Testify(ctx context.Context) lineage.Marker {
	marker, err := s.testify(ctx)
	if err != nil {
		s.Logger.Warn("the document store cannot confirm that the database has its latest commits", zap.Error(err))
	}
	return marker
}

func (s *Stores) testify(ctx context.Context) (lineage.Marker, error) {
	if !s.Configured() {
		return lineage.Marker{}, nil
	}
	m, err := readMarker(ctx, s.configured)
	if err != nil {
		return lineage.Marker{}, err
	}
	// Another worker may have advanced the marker meanwhile. It commits a token before it writes it, so a record that
	// is read after the marker is never behind.
	r, found, err := s.configuredRecord(ctx)
	if err != nil || !found {
		return lineage.Marker{}, err
	}
	if _, state := judge(r, m); state == Superseded {
		return lineage.Marker{Ahead: true}, nil
	}
	if r.restored() || r.state != Owner || m != r.confirmed && m != r.pending() {
		return lineage.Marker{}, nil
	}
	if later, err := s.boughtLater(ctx, r.checkedAt); err != nil || later || r.current.now.Sub(r.checkedAt) < ownerPause {
		return lineage.Marker{Unexplained: later}, err
	}
	return lineage.Marker{ConfirmsAt: r.checkedAt}, nil
}

// configuredRecord finds the record of the configured store, if that is in use.
func (s *Stores) configuredRecord(ctx context.Context) (r record, found bool, err error) {
	records, err := s.records(ctx)
	for _, r := range records {
		if r.location == s.location {
			return r, r.inUse, nil
		}
	}
	return r, false, err
}

// boughtLater reports whether the store has documents of purchases that the database does not know. It covers the
// seconds after the marker was last written. A document is uploaded before its label is committed, so each order
// that a worker had leased explains one unknown label.
func (s *Stores) boughtLater(ctx context.Context, since time.Time) (later bool, err error) {
	listed, err := s.configured.List(ctx, KeyAt(since.Add(-time.Second)), maxLateObjects)
	if err != nil {
		return false, fmt.Errorf("listing the latest objects: %w", err)
	}
	_, labels := ParseKeys(listed)
	err = s.DB.QueryRow(ctx, `
		SELECT count(DISTINCT t.label_id) > (SELECT count(*) FROM idempotency_keys WHERE expires_at IS NULL AND locked_until > $2)
		FROM unnest($1::uuid[]) AS t (label_id)
		WHERE NOT EXISTS (SELECT FROM labels AS l WHERE l.label_id = t.label_id)`, labels, since).Scan(&later)
	if err != nil {
		return false, fmt.Errorf("looking up the labels of the latest objects: %w", err)
	}
	return later, nil
}

// CanTestify reports whether workers are advancing the configured store's marker. Otherwise the store learns
// nothing about new commits.
func (s *Stores) CanTestify(ctx context.Context) bool {
	r, found, err := s.configuredRecord(ctx)
	return err == nil && found && r.standing("") == Owner
}

// AwaitsTakeOver reports whether a store must be taken over, because an operator has acknowledged a restore or a copy.
func (s *Stores) AwaitsTakeOver(ctx context.Context) (bool, error) {
	records, err := s.records(ctx)
	return slices.ContainsFunc(records, func(r record) bool { return r.standing("") == Restored }), err
}
