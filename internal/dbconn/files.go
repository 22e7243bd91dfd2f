package dbconn

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"

	"waybill/internal/settingsfile"
)

// fileParameter matches a parameter that names a file, in either form of a connection string.
var fileParameter = regexp.MustCompile(`(?:^|[?&\s])(sslrootcert|sslcert|sslkey|passfile|servicefile)\s*=\s*('[^']*'|[^&\s]+)`)

// checkConnectionFiles applies the size limit to the files that pgx reads while it parses a connection string.
func checkConnectionFiles(connString string) error {
	for _, match := range fileParameter.FindAllStringSubmatch(connString, -1) {
		path := strings.Trim(match[2], "'")
		if decoded, err := url.PathUnescape(path); err == nil && strings.Contains(connString, "://") {
			path = decoded
		}
		if err := settingsfile.Check(path); err != nil {
			return fmt.Errorf("DATABASE_URL: %s: %w", match[1], err)
		}
	}
	return settingsfile.CheckEnv(os.Getenv, "PGSSLROOTCERT", "PGSSLCERT", "PGSSLKEY", "PGPASSFILE", "PGSERVICEFILE")
}
