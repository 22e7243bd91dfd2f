package fleet

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/storage/accountid"
)

const (
	// beatEvery is a quarter of the time after which the view live_processes drops a silent process.
	beatEvery = 5 * time.Second

	// leaveTimeout bounds how long an unreachable database delays a stop.
	leaveTimeout = time.Second
)

// Config describes a starting process. All fields but DocumentStore and WebhookNetworks are required.
type Config struct {
	DB       *pgxpool.Pool
	Program  string
	Carriers *catalog.Catalog

	// DocumentStore is the value of WAYBILL_DOCUMENT_STORE.
	DocumentStore string

	// WebhookNetworks is a worker's WAYBILL_WEBHOOK_NETWORKS.
	WebhookNetworks []netip.Prefix

	Registry prometheus.Registerer
	Logger   *zap.Logger
}

// Member is this process's entry in the fleet.
type Member struct {
	// Carriers is the process's catalog with the accounts' ids. It replaces Config.Carriers.
	Carriers *catalog.Catalog

	// Plan is what the process's start has done to the accounts.
	Plan accountid.Plan

	cfg           Config
	id            uuid.UUID
	self          Process
	disagreements *monitor.Gauge

	stop    func()
	running sync.WaitGroup
}

// Join finds the ids of the process's accounts, records the process and starts its heartbeat. It also keeps the
// declarations of the accounts' connectors current. End it with Leave.
func Join(ctx context.Context, cfg Config) (*Member, error) {
	host, _ := os.Hostname() // It is only displayed.
	host = carrier.Sanitise(host)
	failures := RequestDeclarations(ctx, cfg.Carriers)
	plan, err := accountid.Register(ctx, cfg.DB, AccountsOf(cfg.Carriers), "waybill "+cfg.Program+" on "+host)
	if err != nil {
		return nil, err
	}
	logPlan(cfg.Logger, plan)
	m := &Member{Plan: plan, cfg: cfg, id: uuid.New()}
	if m.Carriers, err = cfg.Carriers.Registered(plan.IDs, plan.Environments); err != nil {
		return nil, err
	}
	m.self = Configured(m.Carriers)
	m.self.Program, m.self.Version, m.self.Host, m.self.DocumentStore = cfg.Program, command.Build(), host, location(cfg.DocumentStore)
	m.disagreements = monitor.NewGauge(cfg.Registry, "waybill_config_disagreements",
		"Settings that differ between the running APIs and workers, by subject.", "subject")
	if _, err := cfg.DB.Exec(ctx, `DELETE FROM processes WHERE seen_at < now() - interval '1 day'`); err != nil {
		return nil, fmt.Errorf("deleting the records of dead processes: %w", err)
	}
	if err := m.beat(ctx); err != nil {
		return nil, err
	}
	ctx, m.stop = context.WithCancel(context.WithoutCancel(ctx))
	m.running.Go(func() { m.run(ctx) })
	m.followConnectors(ctx, failures)
	return m, nil
}

// ID returns the process's id in the table processes.
func (m *Member) ID() uuid.UUID { return m.id }

func logPlan(logger *zap.Logger, plan accountid.Plan) {
	for _, r := range plan.Renames {
		logger.Info("account was renamed", zap.String("carrier", r.ID), zap.String("from", r.From), zap.String("to", r.To))
	}
	for _, c := range plan.Crossings {
		logger.Warn("an entry has left or entered a test environment, and is another account; its earlier orders stay with the former id",
			zap.String("carrier", c.ToID), zap.String("former_id", c.FromID), zap.String("from", string(c.From)), zap.String("to", string(c.To)))
	}
	for _, r := range plan.Suspects {
		logger.Warn("a new account has the number of one that is no longer configured; if it was renamed, set its id in carriers.yaml",
			zap.String("carrier", r.To), zap.String("id", r.ID))
	}
}

// location drops the parts of a store's URL that say how to sign in.
func location(store string) string {
	u, err := url.Parse(store)
	if err != nil || store == "" {
		return ""
	}
	return u.Scheme + "://" + u.Host + strings.TrimRight(u.Path, "/")
}

// run repeats the heartbeat. The alert ServiceDown selects this task by its name.
func (m *Member) run(ctx context.Context) {
	log := monitor.NewLog(m.cfg.Logger, "the heartbeat was not stored; trying again", "the heartbeat is being stored again")
	_ = loop.Sleep(ctx, beatEvery) // Join has stored the first heartbeat. Run checks ctx.
	monitor.Tasks{Log: log, Registry: m.cfg.Registry}.Run(ctx, "heartbeat", func(ctx context.Context) (time.Duration, error) {
		return beatEvery, m.beat(ctx)
	})
}

// beat records that the process is alive, and updates the metric.
func (m *Member) beat(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, beatEvery)
	defer cancel()
	if _, err := m.cfg.DB.Exec(ctx, `
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release)
		VALUES ($1, $2, $3, $4, $5, $6, $7, CASE WHEN $2 = 'worker' THEN coalesce($8::inet[], '{}') END, $9)
		ON CONFLICT (process_id) DO UPDATE SET seen_at = now()`,
		m.id, m.self.Program, m.self.Version, m.self.Host, m.self.Accounts, m.self.Defaults, m.self.DocumentStore, m.cfg.WebhookNetworks,
		command.Release); err != nil {
		return fmt.Errorf("recording the process: %w", err)
	}
	running, err := Read(ctx, m.cfg.DB)
	if err != nil {
		return err
	}
	counts := map[Subject]float64{Version: 0, Carriers: 0, DocumentStore: 0}
	for _, d := range running.Disagreements() {
		counts[d.Subject]++
	}
	for subject, n := range counts {
		m.disagreements.Set(n, string(subject))
	}
	return nil
}

// Leave ends the heartbeat and deletes the process's record. After a failure the record expires.
func (m *Member) Leave(ctx context.Context) {
	m.stop()
	m.running.Wait()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	if _, err := m.cfg.DB.Exec(ctx, `DELETE FROM processes WHERE process_id = $1`, m.id); err != nil {
		m.cfg.Logger.Warn("the record of this process was not deleted; it will expire", zap.Error(err))
	}
}
