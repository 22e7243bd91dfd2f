package dbconn

import "github.com/jackc/pgx/v5/pgconn"

// Retryable reports whether a server error is temporary: start-up, shutdown, lack of resources, a
// conflict, an I/O error, a standby that is not yet promoted, or a password that is being rotated.
func Retryable(refused *pgconn.PgError) bool {
	switch refused.Code[:2] {
	case "08", "25", "28", "40", "53", "55", "57", "58":
		return true
	default:
		return false
	}
}
