package nightly

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/storage/lineage"
)

// unconfirmedDir is the folder, inside the configured one, for the reports of a database that may be a copy.
const unconfirmedDir = "unconfirmed"

// question returns why the database may be a copy or a restore, or "".
func (n Night) question(ctx context.Context) (string, error) {
	config, err := pgxpool.ParseConfig("")
	if err != nil {
		return "", err
	}
	config.ConnConfig = n.Database.Copy()
	config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // This also works behind a transaction pooler.
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return "", err
	}
	defer pool.Close()
	if err := pool.Ping(ctx); err != nil {
		return "", fmt.Errorf("connecting to the database: %w", err)
	}
	return lineage.Question(ctx, pool)
}

// unconfirmed returns the configuration with a separate folder for reports. A copy that shares the original's
// folder would otherwise replace its reports and remove its dispute files.
func (c *Config) unconfirmed() *Config {
	changed := *c
	changed.Out = filepath.Join(c.Out, unconfirmedDir)
	return &changed
}
