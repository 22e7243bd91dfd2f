package riverpatch

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"go.uber.org/zap"

	"waybill/internal/bykey"
	"waybill/internal/jobqueue"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/notify"
	"waybill/internal/position"
)

const (
	// busyPoll is the time between two polls while jobs are waiting, or while notifications do not arrive.
	busyPoll = 50 * time.Millisecond

	// idlePoll applies otherwise. It bounds the delay of a job that nobody announces, such as one whose notification was lost.
	idlePoll = 500 * time.Millisecond

	// pollTimeout keeps a half-open connection from stalling the polls.
	pollTimeout = 5 * time.Second

	// relistenAfter is the pause before a failed LISTEN is tried again.
	relistenAfter = time.Second
)

// watcher tells River which queues have jobs, and takes the place of River's listener. It learns that from notifications,
// and from one read-only query for all queues. River itself would send a locking query per queue for each poll.
type watcher struct {
	// Listener is never connected. It only supplies the methods that River does not call.
	riverdriver.Listener

	db        *pgxpool.Pool
	queues    []string
	tracker   *position.Tracker[jobqueue.Lane]
	listening atomic.Bool

	// woken signals that due has changed, and stirred asks for a poll soon.
	woken, stirred loop.Signal

	mu  sync.Mutex
	due []string // The queues that River should fetch from.
}

func newWatcher(db *pgxpool.Pool, queues []string, tracker *position.Tracker[jobqueue.Lane], unused riverdriver.Listener) *watcher {
	return &watcher{Listener: unused, db: db, queues: queues, tracker: tracker, woken: loop.NewSignal(), stirred: loop.NewSignal()}
}

// Watch finds the jobs of the driver's client until ctx ends. listen must be false behind a transaction pooler.
func (d Driver) Watch(ctx context.Context, listen bool, logger *zap.Logger) {
	var running sync.WaitGroup
	if listen {
		running.Go(func() { d.watcher.listen(ctx, logger) })
	}
	running.Go(func() { d.watcher.tracker.Run(ctx, logger) })
	d.watcher.poll(ctx)
	running.Wait()
}

func (w *watcher) listen(ctx context.Context, logger *zap.Logger) {
	log := monitor.NewLog(logger, "listening for new jobs; polling meanwhile", "listening for new jobs again")
	loop.Run(ctx, func() time.Duration {
		err := notify.Listen(ctx, w.db, notify.JobsChannel, func(listening bool) {
			w.listening.Store(listening)
			w.stir()
			if listening {
				log.Report(nil)
			}
		}, w.wake)
		if ctx.Err() == nil {
			log.Report(err)
		}
		return relistenAfter
	})
}

func (w *watcher) poll(ctx context.Context) {
	for ctx.Err() == nil {
		queues, _ := busyQueues(ctx, w.db, w.queues, w.tracker.Positions()) // River's own, rare poll logs a lasting error.
		for _, queue := range queues {
			w.wake(queue)
		}
		if len(queues) == 0 && w.listening.Load() {
			select {
			case <-ctx.Done():
			case <-w.stirred:
			case <-time.After(idlePoll - busyPoll):
			}
		}
		_ = loop.Sleep(ctx, busyPoll) // The loop's condition checks the same error.
	}
}

// busyQueues returns those of the queues that have available jobs.
func busyQueues(ctx context.Context, db *pgxpool.Pool, queues []string, from jobqueue.Positions) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	sql, args := `
		SELECT name FROM unnest($1::text[]) AS name
		WHERE (SELECT true FROM river_job WHERE state = 'available' AND queue = name ORDER BY priority LIMIT 1)`, []any{queues}
	if from != nil {
		lanes := jobqueue.Ranges(jobqueue.Lanes(queues...), from)
		sql, args = `
			SELECT DISTINCT queue FROM `+lanes.As("lane")+`
			WHERE (SELECT true FROM river_job WHERE `+jobqueue.InLane+` ORDER BY scheduled_at LIMIT 1)`, lanes.Args()
	}
	rows, _ := bykey.DB{Pool: db, Also: bykey.NoBitmaps}.Query(ctx, sql, args...)
	found, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("looking which queues have jobs: %w", err)
	}
	return found, nil
}

// wake makes River fetch from a queue.
func (w *watcher) wake(queue string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.due, queue) {
		w.due = append(w.due, queue)
	}
	w.woken.Raise()
}

// stir asks for a poll soon, because jobs may have become available without a notification.
func (w *watcher) stir() { w.stirred.Raise() }

// WaitForNotification implements [riverdriver.Listener].
func (w *watcher) WaitForNotification(ctx context.Context) (*riverdriver.Notification, error) {
	for {
		if queue, ok := w.next(); ok {
			payload, err := json.Marshal(map[string]string{"queue": queue})
			return &riverdriver.Notification{Topic: "river_insert", Payload: string(payload)}, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-w.woken:
		}
	}
}

func (w *watcher) next() (queue string, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.due) == 0 {
		return "", false
	}
	queue, w.due = w.due[0], w.due[1:]
	return queue, true
}

// The watcher manages its own connection, so River's calls to manage it have nothing to do.
func (*watcher) Connect(context.Context) error          { return nil }
func (*watcher) Close(context.Context) error            { return nil }
func (*watcher) Ping(context.Context) error             { return nil }
func (*watcher) Listen(context.Context, string) error   { return nil }
func (*watcher) Unlisten(context.Context, string) error { return nil }
