package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/carrier/connector"
	"waybill/internal/loop"
	"waybill/internal/monitor"
)

const (
	// declareEvery is the time between two requests for a declaration. After a failure it is redeclareEvery.
	declareEvery   = 30 * time.Second
	redeclareEvery = 2 * time.Second

	// declareWait bounds how long connectors that do not respond delay the start of a process.
	declareWait = 2 * time.Second
)

// follower keeps one account's declaration current, and shares it with the other processes through the database.
type follower struct {
	account     connector.Account
	name        string
	fingerprint string
	db          *pgxpool.Pool
	logger      *zap.Logger
	status      *monitor.Log
	healthy     *monitor.Gauge

	seen []byte // the declaration that was last logged
}

// followConnectors starts a follower for each account of kind http, and waits briefly for their first requests.
func (m *Member) followConnectors(ctx context.Context) {
	healthy := monitor.NewGauge(m.cfg.Registry, "waybill_connector_healthy",
		"1 if the account's connector returned a valid declaration that fits carriers.yaml when it was last asked, and otherwise 0.", "carrier")
	first, cancel := context.WithTimeout(ctx, declareWait)
	defer cancel()
	var started sync.WaitGroup
	for _, id := range m.Carriers.Identities() {
		c, _ := m.Carriers.Carrier(id.Name)
		account, ok := c.(connector.Account)
		if !ok {
			continue
		}
		logger := m.cfg.Logger.With(zap.String("carrier", id.Name))
		f := &follower{
			account: account, name: id.Name, fingerprint: id.Fingerprint, db: m.cfg.DB, logger: logger, healthy: healthy,
			status: monitor.NewLog(logger, "the connector's declaration cannot be confirmed; trying again", "the connector is healthy again"),
		}
		started.Add(1)
		m.running.Go(func() {
			wait := f.update(ctx, first)
			started.Done()
			for loop.Sleep(ctx, wait) == nil {
				wait = f.update(ctx, ctx)
			}
		})
	}
	started.Wait()
}

// update asks the connector under the context asking, or else the database. It returns the time until the next update.
func (f *follower) update(ctx, asking context.Context) time.Duration {
	d, err := f.account.Refresh(asking)
	ctx, cancel := context.WithTimeout(ctx, beatEvery)
	defer cancel()
	var dbErr error
	if err == nil {
		f.logChange(d)
		dbErr, err = f.store(ctx, d), f.account.Mismatch()
	} else {
		dbErr = f.load(ctx)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return declareEvery // The process is stopping.
	}
	f.healthy.SetBool(err == nil, f.name)
	err = errors.Join(dbErr, err)
	f.status.Report(err, zap.Bool("accepting_orders", f.account.Declared() != nil))
	if err == nil {
		return declareEvery
	}
	return redeclareEvery
}

func (f *follower) logChange(d *connector.Declaration) {
	if !bytes.Equal(d.Source, f.seen) {
		f.seen = d.Source
		f.logger.Info("using the connector's declaration", zap.String("class", string(d.Class)), zap.Strings("services", d.Services),
			zap.Any("operations", d.Operations), zap.Any("options", d.Options), zap.Strings("ignored", d.Ignored))
	}
}

// store writes nothing if the stored declaration is the same.
func (f *follower) store(ctx context.Context, d *connector.Declaration) error {
	_, err := f.db.Exec(ctx, `
		INSERT INTO connector_declarations (fingerprint, declaration)
		SELECT $1::text, $2::bytea WHERE NOT EXISTS (SELECT FROM connector_declarations WHERE fingerprint = $1 AND declaration = $2)
		ON CONFLICT (fingerprint) DO UPDATE SET declaration = excluded.declaration, changed_at = now()`, f.fingerprint, d.Source)
	if err != nil {
		return fmt.Errorf("storing the declaration: %w", err)
	}
	return nil
}

// load adopts the stored declaration, if there is one. It may be newer than this process's own.
func (f *follower) load(ctx context.Context) error {
	var source []byte
	err := f.db.QueryRow(ctx, `SELECT declaration FROM connector_declarations WHERE fingerprint = $1`, f.fingerprint).Scan(&source)
	if errors.Is(err, pgx.ErrNoRows) || err == nil && bytes.Equal(source, f.seen) {
		return nil
	}
	var d *connector.Declaration
	if err == nil {
		d, err = connector.Parse(source)
	}
	if err != nil {
		return fmt.Errorf("reading the stored declaration: %w", err)
	}
	f.account.Adopt(d)
	f.logChange(d)
	return nil
}
