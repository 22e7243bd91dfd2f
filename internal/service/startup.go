package service

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"waybill/internal/monitor"
)

// startupRetry is the pause between connection attempts.
const startupRetry = time.Second

// Startup holds the start-up settings of a long-running service.
type Startup struct {
	DBWait time.Duration `name:"db-wait" env:"WAYBILL_DB_WAIT" default:"1m" placeholder:"DURATION" help:"Time to keep retrying an unavailable database at start-up (default ${default}). 0 tries once."`
}

// Validate rejects a negative wait.
func (s Startup) Validate() error {
	if s.DBWait < 0 {
		return fmt.Errorf("WAYBILL_DB_WAIT must not be negative, got %s", s.DBWait)
	}
	return nil
}

// Start opens the admin listener, waits for the database, and calls serve. If ctx ends during the
// wait, it returns nil without calling serve.
func (s Startup) Start(ctx context.Context, db Database, adminAddr string, logger *zap.Logger, serve func(*Admin) error) error {
	admin, err := listenAdmin(ctx, adminAddr, logger)
	if err != nil {
		return err
	}
	defer func() { _ = admin.server.Close() }()
	err = s.await(ctx, db, monitor.Throttle(logger).With(zap.Stringer("admin_addr", admin.Addr)))
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	return serve(admin)
}

func (s Startup) await(ctx context.Context, db Database, logger *zap.Logger) error {
	pool, err := db.PoolConfig()
	if err != nil {
		return err
	}
	config := &pool.ConnConfig.Config
	waiting, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.DBWait)
	defer cancel()
	for {
		err := ping(ctx, config)
		switch {
		case err == nil:
			return nil
		case misconfigured(err):
			return fmt.Errorf("reaching the database: %w", err)
		case waiting.Err() != nil:
			return fmt.Errorf("reaching the database: still unavailable after WAYBILL_DB_WAIT (%s): %w", s.DBWait, err)
		}
		logger.Warn("waiting for the database", zap.Error(err))
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-waiting.Done():
		case <-time.After(startupRetry):
		}
	}
}

// ping runs a statement, because a pooler accepts connections while its server is down.
func ping(ctx context.Context, config *pgconn.Config) error {
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, config.ConnectTimeout)
	defer cancel()
	defer func() { _ = conn.Close(ctx) }()
	return conn.Ping(ctx)
}

// misconfigured reports whether any host failed for a reason that waiting does not fix.
func misconfigured(err error) bool {
	switch e := err.(type) { //nolint:errorlint // errors.As would stop at the first host's error.
	case *pgconn.PgError:
		// The classes are: authorization, unknown database, privilege or unknown setting, invalid value.
		// PgBouncer has one code for all its errors.
		return slices.Contains([]string{"28", "3D", "42", "22"}, e.Code[:min(2, len(e.Code))]) ||
			strings.Contains(e.Message, "authentication failed") || strings.Contains(e.Message, "unsupported startup parameter")
	case *tls.CertificateVerificationError:
		return true
	case interface{ Unwrap() []error }:
		return slices.ContainsFunc(e.Unwrap(), misconfigured)
	default:
		return err != nil && misconfigured(errors.Unwrap(err))
	}
}
