// Package jobqueue finds River's jobs without reading the finished ones: by id, or in the lanes of package [position].
// It also dates the jobs so that no position hides them, for which it edits River's SQL.
package jobqueue

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/position"
)

// frontLead is how far a job is backdated to go before all others of its priority.
const frontLead = 200 * 365 * 24 * time.Hour

// lowestPriority is River's. Its highest is 1.
const lowestPriority = 4

var (
	// LastFront is the latest time of a job at the front. A new job with this ScheduledAt goes to the end of the front.
	LastFront = time.Unix(0, 0)

	endOfTime = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)
)

// Front returns the ScheduledAt of a job that goes before all ordinary jobs of its priority. now is the database's time.
func Front(now time.Time) time.Time { return now.Add(-frontLead) }

// AtFront reports whether a job's ScheduledAt came from [Front].
func AtFront(scheduledAt time.Time) bool {
	return !scheduledAt.IsZero() && !scheduledAt.After(LastFront)
}

// Now is SQL for the ScheduledAt of a job that becomes available. Unlike now(), it is read after the statement has locked
// river_job, as package [position] requires. The jobs of one statement share a value, so they stay in the order of their ids.
const Now = `(SELECT clock_timestamp())`

// Key returns SQL for the ScheduledAt of a job that is wanted at a time, which may be NULL or already past.
func Key(wanted string) string { return `greatest(` + wanted + `, ` + Now + `)` }

// DateNewJobs edits River's INSERT, which would date a job with the start of its transaction.
var DateNewJobs = Edit{
	Old: `coalesce(scheduled_at, now())`,
	New: fmt.Sprintf(`CASE WHEN scheduled_at <= 'epoch' THEN %s - interval '%.0f hours' ELSE %s END`, Now, frontLead.Hours(), Key("scheduled_at")),
}

// MatchJob joins river_job to an id. The condition on the state is always true. The index of the queues ends with the id, and
// while the table has no rows, the planner finds it as good as the primary key. The condition makes that index look more
// expensive. It refers to the id, because the planner could otherwise use it to read all jobs first.
func MatchJob(id string) string {
	return bykey.Match("river_job.id", id) +
		` AND river_job.state = ANY (CASE WHEN ` + id + ` IS NOT NULL THEN (SELECT enum_range(NULL::river_job_state)) END)`
}

// Lane holds either the ordinary jobs of one queue and priority, or those at the [Front]. A job's key is the time at
// which it became available.
type Lane struct {
	Queue    string
	Priority int16
	Front    bool
}

// Positions are the positions in River's queues.
type Positions = position.Positions[Lane]

// Lanes returns the lanes of queues, in the order in which each queue's jobs are fetched.
func Lanes(queues ...string) (lanes []Lane) {
	for _, queue := range queues {
		for priority := int16(1); priority <= lowestPriority; priority++ {
			lanes = append(lanes, Lane{queue, priority, true}, Lane{queue, priority, false})
		}
	}
	return lanes
}

// InLane is true for the available jobs in a row of [Ranges] that has the alias lane.
const InLane = `state = 'available' AND queue = lane.queue AND priority = lane.priority AND scheduled_at BETWEEN lane.first AND lane.last`

// Ranges returns a table with one row for each lane, from its position on. Its parameters follow params.
func Ranges(lanes []Lane, from Positions, params ...any) *columns.Table {
	return columns.UnnestAfter(params, lanes,
		columns.Of("queue", "text", func(l *Lane) string { return l.Queue }),
		columns.Of("priority", "smallint", func(l *Lane) int16 { return l.Priority }),
		columns.Of("front", "boolean", func(l *Lane) bool { return l.Front }),
		columns.Of("first", "timestamptz", func(l *Lane) time.Time {
			if l.Front {
				return Front(from[*l])
			}
			if !from[*l].After(LastFront) {
				return LastFront.Add(time.Microsecond)
			}
			return from[*l]
		}),
		columns.Of("last", "timestamptz", func(l *Lane) time.Time {
			if l.Front {
				return LastFront
			}
			return endOfTime
		}))
}

// Queue describes the available jobs of the given queues.
func Queue(queues []string) position.Queue[Lane] {
	lanes := Lanes(queues...)
	return position.Queue[Lane]{
		Name: "jobs", Tables: []string{"river_job"}, Indexes: []string{"river_job_prioritized_fetching_index"},
		Heads: func(batch *pgx.Batch, from Positions, found func(Lane, *time.Time)) {
			ranges := Ranges(lanes, from)
			batch.Queue(`
				SELECT queue, priority, front, (SELECT scheduled_at FROM river_job WHERE `+InLane+` ORDER BY scheduled_at LIMIT 1)
				FROM `+ranges.As("lane"), ranges.Args()...,
			).Query(func(rows pgx.Rows) error {
				var lane Lane
				var head *time.Time
				_, err := pgx.ForEachRow(rows, []any{&lane.Queue, &lane.Priority, &lane.Front, &head}, func() error {
					if head != nil && lane.Front {
						head = new(head.Add(frontLead))
					}
					found(lane, head)
					return nil
				})
				return err
			})
		},
	}
}

type trackerKey struct{}

// WithTracker returns a context in which [PositionsIn] asks the tracker. River's driver passes it through interfaces that
// have no place for positions.
func WithTracker(ctx context.Context, tracker *position.Tracker[Lane]) context.Context {
	return context.WithValue(ctx, trackerKey{}, tracker)
}

// PositionsIn returns the current positions of the context's tracker, or nil if it has none.
func PositionsIn(ctx context.Context) Positions {
	if tracker, ok := ctx.Value(trackerKey{}).(*position.Tracker[Lane]); ok {
		return tracker.Positions()
	}
	return nil
}
