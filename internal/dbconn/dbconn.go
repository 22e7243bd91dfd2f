// Package dbconn turns DATABASE_URL into connection settings, for every program and command. Its connections
// avoid read-only servers, follow a failover, read a rotated password, compile no statement and recognise a transaction pooler.
package dbconn

import (
	"errors"
	"net/url"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/durable"
	"waybill/internal/multihost"
)

// Access says whether a program writes to the database.
type Access int

const (
	// ReadWrite refuses a read-only server, unless the URL sets target_session_attrs.
	ReadWrite Access = iota
	// ReadOnly also accepts a replica. If the URL lists several hosts, the writable one is still chosen.
	ReadOnly
)

// Parse reads a connection string, which may also have pool settings and password_file. It adds no start-up
// parameter, because PgBouncer refuses most of them. Errors never show the password.
func Parse(connString string, access Access) (*pgxpool.Config, error) {
	if err := checkConnectionFiles(connString); err != nil {
		return nil, err
	}
	pool, err := pgxpool.ParseConfig(connString)
	if err != nil {
		return nil, explainParseError(connString, err)
	}
	config := &pool.ConnConfig.Config
	durable.Configure(pool.ConnConfig)
	config.AfterConnect = DisableJIT
	reloadPassword(config, connString)
	closeAfterRefusedWrite(config)
	switch target := sessionTarget(connString); {
	case target == "read-write":
		config.ValidateConnect = requireWritable
	case config.ValidateConnect != nil: // The user asked for another kind of server.
	case multihost.ListsSeveral(config), access == ReadWrite && target != "any":
		config.ValidateConnect = requireWritable
	}
	multihost.Configure(config)
	return pool, nil
}

// explainParseError says what is wrong with a connection string without quoting it. pgx repeats the string,
// and removes the password only where it recognises one: not in "password = secret", nor where a slash in the
// password makes its first half look like a port.
func explainParseError(connString string, err error) error {
	if _, broken := url.Parse(connString); broken != nil && strings.Contains(connString, "://") {
		return errors.New("DATABASE_URL is not a URL; in a password write % as %25, / as %2F, : as %3A, @ as %40, # as %23, ? as %3F")
	}
	text := err.Error()
	_, complaint, found := strings.Cut(text[max(strings.LastIndexByte(text, '`'), 0):], "`: ")
	if !found {
		return errors.New("DATABASE_URL is not a connection string")
	}
	return errors.New("DATABASE_URL: " + complaint + "; the usual form is postgres://USER:PASSWORD@HOST/NAME")
}
