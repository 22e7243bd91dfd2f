package day

import (
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/internal/loop"
	"waybill/simulator"
	"waybill/test/day/record"
)

// activity is the context of one entry of activities. Times of day are fractions from 0 to 1.
type activity struct {
	*warehouse
	ctx   context.Context
	name  string
	group *errgroup.Group

	// Only the activity's first goroutine may draw numbers or create parcels, so that a seed repeats them.
	rand    *rand.Rand
	parcels int
}

func (w *warehouse) newActivity(ctx context.Context, name string, group *errgroup.Group) *activity {
	source := rand.NewPCG(w.day.Seed, uint64(crc32.ChecksumIEEE([]byte(name))))
	return &activity{warehouse: w, ctx: ctx, name: name, group: group, rand: rand.New(source)}
}

// scaled converts a quantity per minute to one for the whole day, so that every length has the same load.
func scaled(perMinute int) int { return int(float64(perMinute) * length.Minutes()) }

// spawn runs f concurrently. The day closes when all have returned, and an error ends it at once.
func (a *activity) spawn(f func() error) {
	a.group.Go(func() error {
		if err := f(); err != nil {
			return fmt.Errorf("%s: %w", a.name, err)
		}
		return nil
	})
}

// clock converts a time of day.
func (a *activity) clock(at float64) time.Time {
	return a.day.Start.Add(time.Duration(at * float64(*length)))
}

// at schedules f for a time of day.
func (a *activity) at(at float64, f func() error) {
	a.spawn(func() error {
		if err := loop.Sleep(a.ctx, time.Until(a.clock(at))); err != nil {
			return err
		}
		return f()
	})
}

// between returns a random time of day.
func (a *activity) between(from, to float64) float64 { return from + a.rand.Float64()*(to-from) }

// spread returns n random times of day, one in each nth of the period.
func (a *activity) spread(n int, from, to float64) []float64 {
	times, step := make([]float64, n), (to-from)/float64(n)
	for i := range times {
		times[i] = from + step*(float64(i)+a.rand.Float64())
	}
	return times
}

// incident makes every purchase at an account fail from now until a time of day.
func (a *activity) incident(account, name string, fault simulator.Fault, until float64) error {
	c, from := a.carriers[account], time.Now()
	if err := c.inject(a.ctx, simulator.Rule{Fault: fault}); err != nil {
		return err
	}
	a.at(until, func() error {
		err := c.remove(a.ctx, fault)
		a.record(func(*record.Day) {
			c.Incidents = append(c.Incidents, record.Incident{Name: name, From: from, To: time.Now()})
		})
		return err
	})
	return nil
}
