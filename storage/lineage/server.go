package lineage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// server describes a database server at one moment.
type server struct {
	// identity is SYSTEM/TABLE: the cluster's system identifier and the OID of database_lineage. If the server
	// hides its control data, identity is only TABLE, and timeline is "".
	identity, timeline string

	// synchronous is true if commits wait for a standby, and declared if an operator says that they survive every failover.
	synchronous, declared bool

	seenAt time.Time
	place  place

	// positions is true if the server reveals its WAL positions. The fields after it are false or 0 otherwise.
	positions bool

	// streamed is true if the server was a standby that received WAL from a primary.
	streamed bool

	// replayed is where the server's recovery ended, or 0 if it needed none.
	replayed uint64

	// clean is true if the server has been shut down cleanly every time since it was last accepted.
	clean bool
}

// cluster splits the identity. system is "" if it is unknown.
func (s server) cluster() (system, table string) {
	if system, table, found := strings.Cut(s.identity, "/"); found {
		return system, table
	}
	return "", s.identity
}

func (s server) otherDatabaseThan(last server) bool {
	system, table := s.cluster()
	lastSystem, lastTable := last.cluster()
	return table != lastTable || differ(system, lastSystem) || differ(s.place.Database, last.place.Database)
}

// sameRunAs reports whether both describe one database, with no restart in between.
func (s server) sameRunAs(last server) bool {
	return s.place.StartedAt.Equal(last.place.StartedAt) && !s.otherDatabaseThan(last)
}

// promotedSince reports whether the history has branched, as it does when a standby or a restored backup is promoted.
func (s server) promotedSince(last server) bool {
	unknown := s.timeline == "" || last.timeline == ""
	return differ(s.timeline, last.timeline) || differ(s.place.Volume, last.place.Volume) || unknown && s.streamed
}

// describe reads the server that tx runs on. What cannot change without a restart is taken from known if that
// describes the same run, because a server that forbids a function logs every attempt to call it.
func describe(ctx context.Context, tx pgx.Tx, known server) (s server, err error) {
	var survived bool
	err = tx.QueryRow(ctx, `
		SELECT 'database_lineage'::regclass::oid::text, pg_postmaster_start_time(), now(),
			current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local'),
			(SELECT oid FROM pg_database WHERE datname = current_database()), EXISTS (SELECT FROM clean_start)`,
	).Scan(&s.identity, &s.place.StartedAt, &s.seenAt, &s.synchronous, &s.place.Database, &survived)
	if err != nil {
		return s, err
	}
	if s.sameRunAs(known) {
		known.seenAt, known.synchronous = s.seenAt, s.synchronous
		return known, nil
	}
	if err := locate(ctx, tx, &s.place); err != nil {
		return s, err
	}
	controlData, err := optional(ctx, tx, `
		SELECT system_identifier || '/' || 'database_lineage'::regclass::oid, left(pg_walfile_name(pg_current_wal_lsn()), 8)
		FROM pg_control_system()`, nil, &s.identity, &s.timeline)
	if err != nil {
		return s, err
	}
	// A standby that never reached its primary reports the start of a WAL segment, which is a multiple of 1 MiB.
	s.positions, err = optional(ctx, tx, `
		SELECT coalesce((pg_last_wal_receive_lsn() - '0/0') % 1048576 <> 0, false), coalesce(pg_last_wal_replay_lsn() - '0/0', 0),
			pg_current_wal_insert_lsn()`, nil, &s.streamed, &s.replayed, nil)
	// Only Postgres's own recovery is known to empty unlogged tables. Aurora, which has neither these functions
	// nor that recovery, keeps them.
	s.clean = survived && controlData && s.positions
	return s, err
}

// optional runs a query whose functions a managed service may forbid or lack, and reports whether it worked.
func optional(ctx context.Context, tx pgx.Tx, sql string, args []any, into ...any) (available bool, err error) {
	err = pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error { return tx.QueryRow(ctx, sql, args...).Scan(into...) })
	if unavailableFunction(err) {
		return false, nil
	}
	return err == nil, err
}

// unavailableFunction reports whether the server refused a statement for a reason that is not temporary.
func unavailableFunction(err error) bool {
	pg, refused := errors.AsType[*pgconn.PgError](err)
	return refused && (pg.Code == "55000" || !slices.Contains([]string{"08", "25", "40", "53", "55", "57", "58"}, pg.Code[:2]))
}
