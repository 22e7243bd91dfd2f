package fleet

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/storage/accountid"
)

const (
	// declareEvery is the time between two requests for a declaration. After a failure it is redeclareEvery.
	declareEvery   = 30 * time.Second
	redeclareEvery = 2 * time.Second
)

// follower keeps one account's declaration current, and shares it with the other processes through the database.
type follower struct {
	account     connector.Account
	name, id    string
	fingerprint string
	db          *pgxpool.Pool
	logger      *zap.Logger
	status      *monitor.Log
	healthy     *monitor.Gauge

	seen []byte // the declaration that was last logged

	// recorded is true once the environment of the account's id is known.
	recorded bool
}

// RequestDeclarations asks the catalog's connectors for their declarations, which say whether they are sandboxes. It returns the
// errors by account name. The account of a connector that does not respond keeps its id and its recorded environment.
//
// Each request gets its full timeout, because otherwise no restart would give a slow connector its new id.
func RequestDeclarations(ctx context.Context, carriers *catalog.Catalog) map[string]error {
	failures := map[string]error{}
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, name := range carriers.Names() {
		c, _ := carriers.Carrier(name)
		if account, ok := c.(connector.Account); ok {
			requests.Go(func() {
				_, err := account.Refresh(ctx)
				mu.Lock()
				defer mu.Unlock()
				failures[name] = err
			})
		}
	}
	requests.Wait()
	return failures
}

// followConnectors starts a follower for each account of kind http. failures is the result of [RequestDeclarations].
func (m *Member) followConnectors(ctx context.Context, failures map[string]error) {
	healthy := monitor.NewGauge(m.cfg.Registry, "waybill_connector_healthy",
		"1 if the account's connector returned a valid declaration that fits carriers.yaml when it was last asked, and otherwise 0.", "carrier")
	for _, id := range m.Carriers.Identities() {
		c, _ := m.Carriers.Carrier(id.Name)
		account, ok := c.(connector.Account)
		if !ok {
			continue
		}
		logger := m.cfg.Logger.With(zap.String("carrier", id.Name))
		f := &follower{
			account: account, name: id.Name, id: id.ID, fingerprint: id.Fingerprint, db: m.cfg.DB, logger: logger, healthy: healthy,
			recorded: m.Plan.Environments[id.ID] != "",
			status:   monitor.NewLog(logger, "the connector's declaration cannot be confirmed; trying again", "the connector is healthy again"),
		}
		wait := f.update(ctx, failures[id.Name])
		m.running.Go(func() {
			for loop.Sleep(ctx, wait) == nil {
				_, err := account.Refresh(ctx)
				wait = f.update(ctx, err)
			}
		})
	}
}

// update follows a request for the declaration, whose error is err. It stores the declaration, or after an error loads the stored
// one. It returns the time until the next request.
func (f *follower) update(ctx context.Context, err error) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, beatEvery)
	defer cancel()
	var dbErr error
	if err == nil {
		d := f.account.Declared()
		f.logChange(d)
		dbErr = f.store(ctx, d)
	} else {
		dbErr = f.load(ctx)
	}
	dbErr = errors.Join(dbErr, f.record(ctx))
	err = cmp.Or(err, f.account.Mismatch())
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

// record makes the first declaration of a connector that was down at the start decide the account's environment.
func (f *follower) record(ctx context.Context) error {
	d := f.account.Declared()
	if f.recorded || d == nil {
		return nil
	}
	environment, err := accountid.RecordEnvironment(ctx, f.db, f.id, d.Environment())
	if err != nil {
		return err
	}
	f.account.Bind(environment)
	f.recorded = true
	return nil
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
