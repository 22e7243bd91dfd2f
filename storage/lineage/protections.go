package lineage

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Protection is one kind of evidence about a database's lineage.
type Protection struct {
	Name   string
	Active bool

	// Forbidden is true if the server withholds the evidence, so that no setting of Waybill can provide it.
	Forbidden bool

	// Cost says what happens without the protection, and Remedy how to get it or make up for it.
	Cost, Remedy string
}

// Coverage says how well restores and copies of a database are told from failovers.
type Coverage struct {
	Protections []Protection

	// Undetected lists the restores and copies that are not held if all APIs and workers are restarted with them.
	Undetected []string

	// Declared is true if the storage is declared synchronous.
	Declared bool
}

// Cover returns the coverage of a database. declared says whether this process has the declaration, and marker
// whether the database owns a document store. A declaration that the workers have recorded counts too.
func Cover(ctx context.Context, db *pgxpool.Pool, declared, marker bool) (c Coverage, err error) {
	err = pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		last, err := readRecord(ctx, tx)
		if err != nil {
			return err
		}
		now, err := describe(ctx, tx, server{})
		if err != nil {
			return err
		}
		now.declared = declared || last.declared
		var witnessed bool
		err = tx.QueryRow(ctx, `SELECT EXISTS (SELECT FROM lineage_witnesses WHERE NOT stopped AND seen_at > now() - $1::interval)`, silence).
			Scan(&witnessed)
		c = cover(now, witnessed, marker)
		return err
	})
	if err != nil {
		return c, fmt.Errorf("reading what the server reveals about itself: %w", err)
	}
	return c, nil
}

// The restores and copies that can look like a lossless event.
const (
	blindInPlace     = "a snapshot or base backup that is restored at the server's own address"
	blindCold        = "a copy of the cleanly stopped server that is started under the same DATABASE_URL"
	blindOtherPort   = "a copy of the cleanly stopped server that is started on another port of the same host"
	blindStandby     = "a lagging or detached standby that is promoted under the same DATABASE_URL"
	blindFresh       = "a backup or clone that starts under the same DATABASE_URL within five minutes of being taken"
	blindUnreachable = "a restore under the same DATABASE_URL while the document store is unreachable, or after workers had stopped writing to it"
	blindBeforeOwner = "an up-to-date copy that starts under the same host name, with the original's store, while the original's workers are stopped"
)

// cover follows the rules of [judge]. The table of events tests that the two agree.
func cover(s server, witnessed, marker bool) Coverage {
	timeline := s.timeline != ""
	c := Coverage{Declared: s.declared, Protections: []Protection{
		{
			Name: "running witnesses", Active: witnessed,
			Cost:   "no API or worker is running, so none can tell a failover from a restore",
			Remedy: "Run APIs and workers in at least two zones, so that one outlives the database's node.",
		},
		{
			Name: "document store marker", Active: marker,
			Cost:   "if all processes restart together with the database, nothing outside it remembers its last commit",
			Remedy: `Set WAYBILL_DOCUMENT_STORE. It protects while "waybill documents status" shows the state owner.`,
		},
		{
			Name: "synchronous failover", Active: s.synchronous || s.declared,
			Cost:   "a failover that no witness confirms stops purchases until someone runs a command",
			Remedy: "Use a synchronous standby, or set WAYBILL_DB_SYNCHRONOUS_STORAGE=true if the service's failovers lose no commit.",
		},
		{
			Name: "system identifier and timeline", Active: timeline, Forbidden: true,
			Cost:   "the server refuses pg_control_system or pg_current_wal_lsn, so a point-in-time restore looks like a failover",
			Remedy: `Run "waybill recovery begin" after every restore, before you start the workers.`,
		},
		{
			Name: "WAL positions and clean shutdowns", Active: timeline && s.positions, Forbidden: true,
			Cost:   "the server refuses the WAL functions, so a planned move looks like a crash, and a loss of less than a second can go unnoticed",
			Remedy: "Keep an API or a worker running while the database moves.",
		},
	}}
	// The marker reveals any database that is behind it, and a volume's id reveals any copy.
	inferred := !marker && s.place.Volume == ""
	for _, blind := range []struct {
		what    string
		applies bool
	}{
		{blindInPlace, inferred},
		{blindCold, inferred && timeline && s.positions},
		{blindOtherPort, inferred && timeline && s.positions && s.declared},
		{blindStandby, inferred && s.positions && (s.synchronous || s.declared)},
		{blindFresh, inferred && s.declared},
		{blindUnreachable, marker && s.place.Volume == ""},
		{blindBeforeOwner, marker && s.place.Volume == ""},
	} {
		if blind.applies {
			c.Undetected = append(c.Undetected, blind.what)
		}
	}
	return c
}
