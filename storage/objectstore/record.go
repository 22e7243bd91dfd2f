package objectstore

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
)

// record is a row of document_stores, with the facts about the database that it is compared with.
type record struct {
	id            int32
	location, url string
	inUse         bool

	confirmed    marker
	pendingToken string

	// acknowledgedAt and server are the values for which ownership was proved.
	acknowledgedAt time.Time
	server         string

	watched    string
	watchUntil time.Time

	state     State
	checkedAt time.Time

	// current is read in the same statement.
	current struct {
		now, acknowledgedAt time.Time
		server              string
	}
}

// recordColumns reads a row of document_stores.
func recordColumns(r *record) columns.List {
	return columns.List{
		columns.Read("store_id", &r.id),
		columns.Read("location", &r.location),
		columns.Read("url", &r.url),
		columns.Read("in_use", &r.inUse),
		columns.Read("owner_id", &r.confirmed.Owner),
		columns.Read("generation", &r.confirmed.Generation),
		columns.Read("token", &r.confirmed.Token),
		columns.Read("pending_token", &r.pendingToken),
		columns.Read("acknowledged_at", &r.acknowledgedAt),
		columns.Read("server", &r.server),
		columns.Read("watched", &r.watched),
		columns.Read("watch_until", &r.watchUntil),
		columns.Read("state", &r.state),
		columns.Read("checked_at", &r.checkedAt),
		columns.Read("now()", &r.current.now),
		columns.Read("coalesce((SELECT l.acknowledged_at FROM database_lineage AS l), 'epoch')", &r.current.acknowledgedAt),
		// The server changes with a restart, a failover and every kind of copy.
		columns.Read(`concat_ws('/', extract(epoch FROM pg_postmaster_start_time()),
		(SELECT oid FROM pg_database WHERE datname = current_database()), 'document_stores'::regclass::oid)`, &r.current.server),
	}
}

// records returns the stores that are in use and the configured one, oldest first.
func (s *Stores) records(ctx context.Context) ([]record, error) {
	var row record
	selected := recordColumns(&row)
	rows, _ := s.DB.Query(ctx, `SELECT `+selected.SQL()+` FROM document_stores WHERE in_use OR location = $1 ORDER BY store_id`, s.location)
	records, err := pgx.CollectRows(rows, columns.RowTo(selected, &row))
	if err != nil {
		return nil, fmt.Errorf("reading the document stores: %w", err)
	}
	for _, r := range records {
		if r.location == s.location {
			s.configuredID.Store(r.id)
		}
	}
	return records, nil
}

// register records the configured store, or its new parameters.
func (s *Stores) register(ctx context.Context) error {
	if !s.Configured() || s.registered.Load() {
		return nil
	}
	// An upsert alone would use up an id each time.
	_, err := s.DB.Exec(ctx, `
		WITH updated AS (UPDATE document_stores SET url = $2 WHERE location = $1 RETURNING store_id)
		INSERT INTO document_stores (location, url) SELECT $1, $2 WHERE NOT EXISTS (SELECT FROM updated)
		ON CONFLICT DO NOTHING`, s.location, s.URL)
	if err != nil {
		return fmt.Errorf("recording the document store: %w", err)
	}
	s.registered.Store(true)
	return nil
}

// pending returns the marker that the unconfirmed write carries.
func (r record) pending() marker {
	return marker{Owner: r.confirmed.Owner, Generation: r.confirmed.Generation + 1, Token: r.pendingToken}
}

// restored reports whether an operator has acknowledged a restore or a copy since ownership began.
func (r record) restored() bool {
	return r.confirmed.Owner != "" && !r.acknowledgedAt.Equal(r.current.acknowledgedAt)
}

// standing returns the state that applies now. The stored state may be old, or may have been copied.
func (r record) standing(question string) State {
	switch {
	case question != "":
		return InQuestion
	case r.restored() && r.confirmed.Generation > 0:
		return Restored
	case r.current.now.Sub(r.checkedAt) > proofLasts, r.state == Owner && (r.server != r.current.server || !r.inUse):
		return Unchecked
	default:
		return r.state
	}
}
