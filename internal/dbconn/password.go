package dbconn

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/settingsfile"
)

// passwordParameter names a file that contains only the password. It is Waybill's own parameter.
const passwordParameter = "password_file"

// reloadPassword makes each new connection read its password again, from password_file or else from a
// passfile. It uses the hook that runs before authentication, because single connections have no BeforeConnect.
// pgx gives that hook the connection's own copy of the configuration.
func reloadPassword(config *pgconn.Config, connString string) {
	path := config.RuntimeParams[passwordParameter]
	delete(config.RuntimeParams, passwordParameter)
	switch {
	case path != "":
		config.AfterNetConnect = func(_ context.Context, own *pgconn.Config, conn net.Conn) (_ net.Conn, err error) {
			own.Password, err = readPassword(path)
			return conn, err
		}
	case config.Password != "":
		config.AfterNetConnect = func(_ context.Context, own *pgconn.Config, conn net.Conn) (net.Conn, error) {
			// Only pgx knows whether a passfile applies, and which line of it.
			if current, err := pgconn.ParseConfig(connString); err == nil {
				own.Password = cmp.Or(current.Password, own.Password)
			}
			return conn, nil
		}
	}
}

// readPassword returns a file's content without the final line break.
func readPassword(path string) (string, error) {
	content, err := settingsfile.Read(path, settingsfile.Credentials)
	if err != nil {
		return "", fmt.Errorf("reading the %s of DATABASE_URL: %w", passwordParameter, err)
	}
	password := strings.TrimRight(string(content), "\r\n")
	if password == "" {
		return "", fmt.Errorf("the %s of DATABASE_URL is empty: write the password to %s", passwordParameter, path)
	}
	return password, nil
}
