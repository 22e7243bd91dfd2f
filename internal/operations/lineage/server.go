package lineage

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// server describes a database server at one moment.
type server struct {
	identity, timeline string
	synchronous        bool
	seenAt             time.Time
	place              place

	// clean is true if the server has been shut down cleanly every time since the last heartbeat.
	clean bool
}

// place is where a database runs. It is stored as JSON.
type place struct {
	StartedAt time.Time `json:"started_at"`
	Database  uint32    `json:"database"` // The OID, which a rename keeps.

	// Host is the server's address, or the name of this machine if the server runs on it.
	Host string `json:"host"`
	Port string `json:"port"`

	// Directory is the data directory, or "" if the role may not read it.
	Directory string `json:"directory"`

	// Endpoint is what the client dials. It can be a proxy or a list of hosts.
	Endpoint string `json:"endpoint"`
}

// movedFrom reports whether p is another server than last. A private server changes its port at each start.
func (p place) movedFrom(last place) bool {
	switch {
	case p.Host != last.Host:
		return true
	case p.Directory != "" && last.Directory != "":
		return p.Directory != last.Directory
	default:
		return p.Port != last.Port
	}
}

// describe reads the server that tx runs on. The place of last is kept until the server restarts, so that
// it does not vary with the client.
func describe(ctx context.Context, tx pgx.Tx, last server) (s server, err error) {
	err = tx.QueryRow(ctx, `
		SELECT 'database_lineage'::regclass::oid::text, pg_postmaster_start_time(), now(),
			current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local'),
			(SELECT oid FROM pg_database WHERE datname = current_database()), EXISTS (SELECT FROM clean_start)`,
	).Scan(&s.identity, &s.place.StartedAt, &s.seenAt, &s.synchronous, &s.place.Database, &s.clean)
	if err != nil {
		return s, err
	}
	if s.place.StartedAt.Equal(last.place.StartedAt) && s.place.Database == last.place.Database {
		s.place = last.place
	} else if err := locate(ctx, tx, &s.place); err != nil {
		return s, err
	}
	err = pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
		return tx.QueryRow(ctx, `
			SELECT system_identifier || '/' || $1, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM pg_control_system()`,
			s.identity).Scan(&s.identity, &s.timeline)
	})
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && unavailableFunction(pg) {
		return s, nil // The other checks still work.
	}
	return s, err
}

// unavailableFunction reports whether a managed service forbids or lacks a function, as opposed to a
// temporary failure.
func unavailableFunction(pg *pgconn.PgError) bool {
	return pg.Code == "55000" || !slices.Contains([]string{"08", "25", "40", "53", "55", "57", "58"}, pg.Code[:2])
}

func locate(ctx context.Context, tx pgx.Tx, p *place) error {
	// pg_settings omits what the role may not read.
	err := tx.QueryRow(ctx, `
		SELECT coalesce(host(inet_server_addr()), ''), current_setting('port'),
			coalesce((SELECT setting FROM pg_settings WHERE name = 'data_directory'), '')`).Scan(&p.Host, &p.Port, &p.Directory)
	if err != nil {
		return err
	}
	config := tx.Conn().Config()
	if local(p.Host) && local(config.Host) {
		p.Host, _ = os.Hostname() // Without a name, the port and directory are still compared.
	}
	hosts := []string{net.JoinHostPort(config.Host, strconv.Itoa(int(config.Port)))}
	for _, fallback := range config.Fallbacks {
		hosts = append(hosts, net.JoinHostPort(fallback.Host, strconv.Itoa(int(fallback.Port))))
	}
	slices.Sort(hosts)
	p.Endpoint = strings.Join(slices.Compact(hosts), ",")
	return nil
}

// local reports whether a host is a Unix socket or a loopback address.
func local(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "" || host == "localhost" || strings.HasPrefix(host, "/") || err == nil && address.IsLoopback()
}
