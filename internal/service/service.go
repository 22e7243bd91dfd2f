// Package service is what the long-running services share: how they open the database, log, and
// show themselves to an operator. It knows nothing of labels.
package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"waybill/internal/connlimit"
	"waybill/internal/dbconn"
)

// Database says where the database is. It is embedded in a command's settings.
type Database struct {
	DatabaseURL string `env:"DATABASE_URL" required:"" placeholder:"postgres://USER:PASSWORD@HOST/NAME" help:"Postgres connection URL. Set the pool size with ?pool_max_conns=N (default 4). With ?password_file=PATH, each new connection reads the password from that file."`
	DBPooler    string `name:"db-pooler" env:"WAYBILL_DB_POOLER" default:"none" enum:"none,transaction" help:"Connection pooler: none, or transaction for PgBouncer in transaction mode (disables prepared statements and LISTEN). With none, such a pooler is detected at start-up."`

	access dbconn.Access
	conns  int32 // replaces defaultConns unless it is 0
}

// ForReading returns the settings for a command that writes nothing, and may therefore use a replica.
func (d Database) ForReading() Database {
	d.access = dbconn.ReadOnly
	return d
}

// PoolConfig reads the settings. Connections are named after the program, unless the URL names them. Errors never
// show the password.
func (d Database) PoolConfig() (*pgxpool.Config, error) {
	cfg, err := dbconn.Parse(d.DatabaseURL, d.access)
	if err != nil {
		return nil, err
	}
	cfg.MaxConns = d.poolSize(cfg, cmp.Or(d.conns, defaultConns))
	connlimit.Configure(cfg)
	if !d.sets("pool_max_conn_idle_time") {
		cfg.MaxConnIdleTime = idleTime
	}
	if !d.sets("pool_health_check_period") {
		cfg.HealthCheckPeriod = idleCheckEvery
	}
	if cfg.ConnConfig.RuntimeParams["application_name"] == "" {
		cfg.ConnConfig.RuntimeParams["application_name"] = "waybill " + programName()
	}
	if d.ThroughPooler() {
		// A pooler hands each transaction another session, which knows none of our statements.
		cfg.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	return cfg, nil
}

// programName is "api" for both the api binary and "waybill api".
func programName() string {
	name := filepath.Base(os.Args[0])
	if name == "waybill" && len(os.Args) > 1 {
		return os.Args[1]
	}
	return name
}

// Describe names the database and its server, without credentials. Of several hosts, it names the first.
func (d Database) Describe() string {
	config, err := dbconn.Parse(d.DatabaseURL, dbconn.ReadWrite)
	if err != nil {
		return "an invalid database URL"
	}
	c := config.ConnConfig
	return fmt.Sprintf("database %q on %s, port %d", cmp.Or(c.Database, c.User), c.Host, c.Port)
}

// ThroughPooler is true if sessions are not ours to keep.
func (d Database) ThroughPooler() bool { return d.DBPooler == "transaction" }

// Validate is called by kong before the command runs: before anything is opened.
func (d Database) Validate() error {
	_, err := d.PoolConfig()
	return err
}

// DetectPooler returns the settings with DBPooler set if the URL leads to a pooler in transaction mode.
func (d Database) DetectPooler(ctx context.Context) (Database, error) {
	if d.ThroughPooler() {
		return d, nil
	}
	cfg, err := d.PoolConfig()
	if err != nil {
		return d, err
	}
	conn, shared, err := dbconn.Connect(ctx, cfg.ConnConfig)
	if err != nil {
		return d, fmt.Errorf("reaching the database: %w", err)
	}
	dbconn.Close(ctx, conn)
	if shared {
		d.DBPooler = "transaction"
	}
	return d, nil
}

// Open makes a pool that suits the pooler, if there is one, and checks that the database responds.
func (d Database) Open(ctx context.Context) (*pgxpool.Pool, error) {
	d, err := d.DetectPooler(ctx)
	if err != nil {
		return nil, err
	}
	cfg, err := d.PoolConfig()
	if err != nil {
		return nil, err
	}
	pool, err := pgxpool.NewWithConfig(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("opening the database: %w", err)
	}
	if err := pool.Ping(ctx); err != nil {
		pool.Close()
		return nil, fmt.Errorf("reaching the database: %w", err)
	}
	return pool, nil
}

// NewLogger writes JSON lines of at least the given level.
func NewLogger(level string, w io.Writer) (*zap.Logger, error) {
	least, err := zapcore.ParseLevel(level)
	if err != nil {
		return nil, errors.New("WAYBILL_LOG_LEVEL must be debug, info, warn or error")
	}
	encoding := zap.NewProductionEncoderConfig()
	encoding.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	return zap.New(zapcore.NewCore(
		zapcore.NewJSONEncoder(encoding), zapcore.Lock(zapcore.AddSync(w)), least)), nil
}
