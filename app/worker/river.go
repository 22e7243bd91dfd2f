package worker

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"waybill/app/worker/riverpatch"
	"waybill/internal/monitor"
	"waybill/outbox/jobs"
)

// riverConfig derives River's clocks from the longest lease: River's own time-outs and rescue are
// a backstop, never what decides.
func (w *worker) riverConfig() *river.Config {
	longest := w.longestLease
	return &river.Config{
		// A new name for every process: a restart must not be taken for the process that died. Short,
		// because it is written with every fetched job.
		ID:                   "worker-" + uuid.New().String()[:8],
		Queues:               w.queues(),
		JobTimeout:           longest,
		JobStuckThreshold:    longest,
		RescueStuckJobsAfter: 2 * longest,
		// Completed jobs say nothing that the intents do not say better, and a small table is a
		// fast one.
		CompletedJobRetentionPeriod: 5 * time.Minute,
		CancelledJobRetentionPeriod: 24 * time.Hour,
		DiscardedJobRetentionPeriod: 7 * 24 * time.Hour,
		FetchCooldown:               river.FetchCooldownMin, // The dispatcher spaces the fetches under load.
		FetchPollInterval:           fetchPoll,
		// A rebuild waits for any running backup, and blocks no job meanwhile. A timeout would leave an invalid index,
		// and River would never rebuild that index again.
		ReindexerTimeout: -1,
		// The indexes that migrations/0003 leaves.
		ReindexerIndexNames: []string{
			"river_job_pkey",
			"river_job_prioritized_fetching_index",
			"river_job_state_and_finalized_at_index",
			"river_job_unique_idx",
		},
	}
}

// riverLogger counts River's errors, because River reports a failure of its own periodic tasks in no other way.
func (w *worker) riverLogger() *slog.Logger {
	logged := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "waybill_job_queue_errors_total", Help: "Errors that River, the job queue, has logged. A repeated error counts once a minute.",
	})
	w.registry.MustRegister(logged)
	return jobs.Logger(monitor.Throttle(w.logger.WithOptions(zap.Hooks(func(entry zapcore.Entry) error {
		if entry.Level >= zap.ErrorLevel {
			logged.Inc()
		}
		return nil
	}))))
}

// exportYielding exports whether bulk purchases give way to accepting.
func (w *worker) exportYielding() {
	w.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "waybill_purchases_yielding",
		Help: "1 while this worker slows down its bulk purchases, because an API is slow to accept orders.",
	}, func() float64 {
		if w.outbox.Yielding() {
			return 1
		}
		return 0
	}))
}

const (
	// fetchPoll is how often River fetches from a queue without being told of jobs. It is only a backstop.
	fetchPoll = 10 * time.Second

	// asideCooldown is the shortest time between two fetches from the queues that no packer waits for.
	asideCooldown = 100 * time.Millisecond

	// endpointsAtOnce bounds the jobs that wait for a webhook endpoint. An endpoint has at most one, for up to 30 seconds.
	endpointsAtOnce = 200

	// Searches are rare, so their queue is small.
	searchesAtOnce = 200

	// handoversAtOnce bounds the manifest and tracking jobs of a worker. An account has one tracking job.
	handoversAtOnce = 200
)

// jobWorkers returns a worker for each kind of job.
func (w *worker) jobWorkers() *river.Workers {
	workers := river.NewWorkers()
	river.AddWorker(workers, w.buyer)
	river.AddWorker(workers, w.outbox.NewFetcher(w.accounts))
	river.AddWorker(workers, w.outbox.NewVoider(w.accounts))
	river.AddWorker(workers, w.searcher)
	river.AddWorker(workers, w.outbox.NewChecker(w.accounts))
	river.AddWorker(workers, w.outbox.NewManifester(w.accounts))
	river.AddWorker(workers, w.tracker)
	river.AddWorker(workers, w.sender)
	return workers
}

func (w *worker) newRiver() (*river.Client[pgx.Tx], error) {
	cfg := w.riverConfig()
	cfg.Workers, cfg.Logger = w.jobWorkers(), w.riverLogger()
	w.driver = riverpatch.New(w.riverPool, slices.Sorted(maps.Keys(cfg.Queues)), w.outbox.FetchJobs, w.now)
	client, err := river.NewClient(w.driver, cfg)
	if err != nil {
		return nil, fmt.Errorf("making the River client: %w", err)
	}
	return client, nil
}

// queues are the shared one, one for each carrier with the workers that its share is short of, and those of
// events, searches and handovers.
func (w *worker) queues() map[string]river.QueueConfig {
	perCarrier := w.settings.MaxWorkers
	share := shareOf(perCarrier, len(w.accounts))
	queues := map[string]river.QueueConfig{
		jobs.SharedQueue:   {MaxWorkers: max(perCarrier, share*len(w.accounts))},
		jobs.SendQueue:     {MaxWorkers: endpointsAtOnce, FetchCooldown: asideCooldown},
		jobs.SearchQueue:   {MaxWorkers: searchesAtOnce, FetchCooldown: asideCooldown},
		jobs.HandoverQueue: {MaxWorkers: handoversAtOnce, FetchCooldown: asideCooldown},
	}
	for name := range w.accounts {
		queues[jobs.Queue(name)] = river.QueueConfig{MaxWorkers: max(1, perCarrier-share, perCarrier/2)} // Every label may need a download.
	}
	return queues
}

// shareOf is how many workers of the shared queue each carrier may have: together they never need more
// than there are.
func shareOf(maxWorkers, carriers int) int { return max(1, maxWorkers/max(1, carriers)) }
