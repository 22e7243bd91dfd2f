package durable

import (
	"context"
	"encoding/json/jsontext"
	"errors"
	"io"
	"net"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/puddle/v2"
)

// IsConnectionError reports whether a statement got no response because connecting failed, the connection broke,
// the pool was closed or the context ended. Check for a [pgconn.PgError] first, because a server that refuses a
// connection also causes a ConnectError.
func IsConnectionError(err error) bool {
	if _, decoding := errors.AsType[*jsontext.SyntacticError](err); decoding {
		return false // Truncated JSON is also an io.ErrUnexpectedEOF.
	}
	_, connecting := errors.AsType[*pgconn.ConnectError](err) // DNS, TCP, TLS or target_session_attrs
	_, network := errors.AsType[net.Error](err)               // includes context.DeadlineExceeded
	return connecting || network || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, pgconn.ErrConnClosed) || errors.Is(err, puddle.ErrClosedPool) || errors.Is(err, context.Canceled)
}
