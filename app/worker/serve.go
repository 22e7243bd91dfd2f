// Package worker runs the River client and periodic maintenance.
package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/app/readiness"
	"waybill/app/worker/riverpatch"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/dbwatch"
	"waybill/internal/kafka"
	"waybill/internal/service"
	"waybill/internal/tracing/otlp"
	"waybill/migrations"
	"waybill/order"
	"waybill/order/fleet"
	"waybill/outbox"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/search"
	"waybill/outbox/tracking"
	"waybill/storage/objectstore"
	"waybill/webhook"
)

// stopMargin is what storing the last results may take once the last calls have ended.
const stopMargin = 5 * time.Second

// worker is the running service; its parts are listed in the order in which they start.
type worker struct {
	settings Settings
	logger   *zap.Logger
	now      func() time.Time

	// River fetches and completes on connections of its own, so that a burst of purchases cannot
	// starve it, nor it them. Its reindexer may hold one of them for as long as a backup takes.
	pool, riverPool *pgxpool.Pool
	registry        *prometheus.Registry
	probe           *readiness.Probe
	ready           *service.Readiness
	member          *fleet.Member
	stores          *objectstore.Stores
	outbox          *outbox.Outbox
	accounts        map[string]purchase.Account
	longestLease    time.Duration
	keyring         *webhook.Keyring
	kafka           *kafka.Client // nil without brokers
	sender          *webhook.Sender
	tracker         *tracking.Tracker
	buyer           *purchase.Worker
	searcher        *search.Searcher
	archiving       *archiving // nil unless it is turned on
	driver          riverpatch.Driver
	river           *river.Client[pgx.Tx]
}

// Run serves until it is asked to stop.
func (s Settings) Run(p *command.Process) (err error) {
	carriers, err := catalog.Load(s.Carriers, p.Getenv)
	if err != nil {
		return fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	logger, err := service.NewLogger(s.LogLevel, p.Stderr)
	if err != nil {
		return err
	}
	defer otlp.Start(p.Ctx, "waybill-worker", p.Getenv, logger)()
	defer service.ManageMemory(p.Getenv)()
	w := &worker{settings: s, logger: logger, now: p.Now, registry: prometheus.NewRegistry()}
	if w.keyring, err = webhook.ParseKeyring(p.Getenv(webhook.KeysVariable)); err != nil {
		return err
	}
	if err = s.Storage.Check(p.Getenv); err != nil {
		return err
	}
	if w.kafka, err = s.Kafka.Open(p.Getenv); err != nil {
		return err
	}
	defer w.kafka.Close()
	// What a call has bought must be stored even after the signal: only the loops end with it.
	alive := context.WithoutCancel(p.Ctx)
	return s.Start(p.Ctx, s.Database, s.AdminAddr, logger, func(admin *service.Admin) error {
		if err := w.open(alive, carriers, p.Getenv); err != nil {
			return errors.Join(err, w.close(alive))
		}
		return errors.Join(w.serve(p.Ctx, alive, admin), w.close(alive))
	})
}

// open makes all parts, checks what can be checked, and starts nothing that works.
func (w *worker) open(ctx context.Context, carriers *catalog.Catalog, getenv func(string) string) (err error) {
	if w.settings.Database, err = w.settings.DetectPooler(ctx); err != nil {
		return err
	}
	if w.pool, err = w.settings.Open(ctx); err != nil {
		return err
	}
	if w.riverPool, err = pgxpool.NewWithConfig(ctx, service.RiverPoolConfig(w.pool)); err != nil {
		return err
	}
	if err := migrations.Check(ctx, w.pool); err != nil {
		return fmt.Errorf("checking the database's schema: %w", err)
	}
	service.RegisterProcess(w.registry, map[string]*pgxpool.Pool{"outbox": w.pool, "river": w.riverPool})
	if w.stores, err = objectstore.Start(ctx, objectstore.Config{
		DB: w.pool, Now: w.now, URL: w.settings.Storage.DocumentStore, Getenv: getenv, Logger: w.logger.Named("storage"), Registry: w.registry,
	}); err != nil {
		return err
	}
	if w.archiving, err = w.newArchiving(getenv); err != nil {
		return err
	}
	w.registry.MustRegister(dbwatch.New(w.pool, w.now))
	w.member, err = fleet.Join(ctx, fleet.Config{
		DB: w.pool, Program: fleet.Worker, Carriers: carriers, DocumentStore: w.settings.Storage.DocumentStore,
		WebhookNetworks: w.settings.WebhookNetworks, Registry: w.registry, Logger: w.logger,
	})
	if err != nil {
		return err
	}
	w.probe, err = readiness.New(ctx, readiness.Config{
		DB: w.riverPool, Borrow: true, Process: w.member.ID(), Needs: readiness.Worker, Logger: w.logger,
	})
	if err != nil {
		return err
	}
	w.ready = service.NewReadiness(w.probe.Check, w.now)
	carriers = w.member.Carriers
	leases := w.addAccounts(carriers)
	w.outbox, err = outbox.New(ctx, w.pool, outbox.Config{
		KeyTTL:   w.settings.KeyTTL,
		Lease:    w.settings.Lease,
		Leases:   leases,
		MaxBatch: w.settings.MaxBatch,
		Flushers: w.settings.Flushers,
		Logger:   w.logger.Named("outbox"),
		Metrics:  outbox.NewMetrics(w.registry),
		Now:      w.now,
		Objects:  w.stores,
		Policy: machine.Policy{
			MaxChargeableCalls: w.settings.MaxChargeableCalls, MaxUnreadableCalls: w.settings.MaxUnreadableCalls,
			ReviewAfter: w.settings.ReviewAfter,
		},
		DetectLostCommits:    true,
		SynchronousStorage:   w.settings.Durability.SynchronousStorage,
		MinBulkRate:          w.settings.MinBulkRate,
		PauseAfterUnreadable: w.settings.PauseAfterUnreadable,
	})
	if err != nil {
		return err
	}
	w.exportYielding()
	for _, name := range carriers.Names() {
		if err := w.register(ctx, carriers.ID(name), carriers.Settings(name)); err != nil {
			return fmt.Errorf("registering account %s: %w", name, err)
		}
	}
	if w.buyer, err = w.outbox.Purchases.NewWorker(w.accounts); err != nil {
		return err
	}
	w.searcher = w.outbox.NewSearcher(w.accounts)
	if w.tracker, err = w.outbox.NewTracker(w.accounts); err != nil {
		return err
	}
	w.sender = webhook.NewSender(w.pool, webhook.Config{
		Networks: w.settings.WebhookNetworks,
		Tracker:  w.outbox.Maintenance.Events,
		Keyring:  w.keyring,
		Held:     w.outbox.Inert,
		Logger:   w.logger.Named("webhook"),
		Registry: w.registry,
		Now:      w.now,

		TrackingURL: func(account, service, trackingNo string) string {
			return order.TrackingURL(carriers, account, service, trackingNo)
		},
	})
	w.river, err = w.newRiver()
	return err
}

// register stores an account's spend limit.
func (w *worker) register(ctx context.Context, name string, s catalog.Settings) error {
	if err := w.outbox.Accounts.Register(ctx, name, s.DailySpendLimitCents); err != nil {
		return err
	}
	return w.outbox.Accounts.SetLimitTimeZone(ctx, name, s.SpendTimeZone)
}

// addAccounts makes an account of each configured carrier, and returns the leases that differ. Both are keyed by id.
func (w *worker) addAccounts(carriers *catalog.Catalog) map[string]time.Duration {
	w.accounts = make(map[string]purchase.Account)
	leases := make(map[string]time.Duration)
	w.longestLease = w.settings.Lease
	for _, identity := range carriers.Identities() {
		c, _ := carriers.Carrier(identity.Name)
		own := carriers.Settings(identity.Name)
		account := purchase.Account{
			Carrier: c, Timeout: w.settings.CarrierTimeout, RequestsPerMinute: own.RequestsPerMinute, RatePerSecond: own.RatePerSecond,
			OptionsSum: own.OptionsSum, Tracking: tracking.Settings(own.Tracking), Company: carriers.Company(identity.Name, ""),
			DoubtBudget: own.DoubtBudget, ShipAnyway: machine.ShipAnyway(own.ShipAnyway), Configuration: identity.Settings,
			Calendar: carriers.Calendar(identity.Name), Credentials: carriers.Credentials(identity.Name),
			Apart: w.member.Plan.Apart(identity.ID), Invents: carriers.Invents(identity.Name),
		}
		if n := len(carriers.Names()); n > 1 {
			account.Share = shareOf(w.settings.MaxWorkers, n)
		}
		if own.Timeout > 0 {
			account.Timeout = own.Timeout
		}
		if own.Lease > 0 {
			leases[c.Name()] = own.Lease
			w.longestLease = max(w.longestLease, own.Lease)
		}
		w.accounts[c.Name()] = account
	}
	return leases
}

// serve works until the signal comes or the admin listener fails, and stops in reverse order.
func (w *worker) serve(ctx, alive context.Context, admin *service.Admin) (err error) {
	admin.Handle(service.AdminServer(w.registry, w.health(), w.logger).Handler)

	// Jobs wait until the server is verified. If this check fails, housekeeping repeats it.
	_ = w.outbox.CheckCommits(ctx)

	// River must not see the signal itself: it would cut off calls that are under way.
	if err := w.river.Start(alive); err != nil {
		return fmt.Errorf("starting River: %w", err)
	}
	ctx, stopLoops := context.WithCancel(ctx)
	defer stopLoops()
	running := w.housekeeping(ctx)
	running.Go(func() { w.driver.Watch(ctx, !w.settings.ThroughPooler(), w.logger) })
	running.Go(func() { w.outbox.Maintenance.Events.Run(ctx, w.logger) })
	if w.kafka != nil {
		running.Go(func() { w.sender.Publish(ctx, w.kafka) })
	}
	w.logger.Info("working", zap.Stringer("admin_addr", admin.Addr), zap.Int("max_workers", w.settings.MaxWorkers))

	select {
	case <-ctx.Done():
		w.logger.Info("stopping: finishing the calls in flight")
	case err = <-admin.Failed:
		err = fmt.Errorf("serving the admin listener: %w", err)
	}
	stopLoops()
	w.ready.Stop()
	err = errors.Join(err, w.stop(alive))
	running.Wait()
	return err
}

// stop ends fetching, lets the calls in flight end, and stores their results.
func (w *worker) stop(alive context.Context) error {
	ctx, cancel := context.WithTimeout(alive, max(w.longestLease, webhook.Timeout)+stopMargin)
	defer cancel()
	w.driver.StopWaiting()
	w.sender.Stop()
	if err := w.river.Stop(ctx); err != nil {
		return fmt.Errorf("stopping River with calls in flight; their intents will be taken over: %w", err)
	}
	return w.sender.Close(ctx)
}

// close ends what open has made; it may be incomplete.
func (w *worker) close(alive context.Context) (err error) {
	ctx, cancel := context.WithTimeout(alive, stopMargin)
	defer cancel()
	if w.outbox != nil {
		err = w.outbox.Close(ctx)
	}
	if w.probe != nil {
		w.probe.Close()
	}
	if w.member != nil {
		w.member.Leave(ctx)
	}
	for _, pool := range []*pgxpool.Pool{w.riverPool, w.pool} {
		if pool != nil {
			pool.Close()
		}
	}
	return err
}
