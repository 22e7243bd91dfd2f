package webhook

import (
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Each receiver handles a number of events at a time, and either queues or refuses the others. It gets a backlog for half an hour.
func TestPaceUsesAReceiverWithoutOverloadingIt(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		latency := time.Duration(rapid.IntRange(20, 1000).Draw(t, "milliseconds")) * time.Millisecond
		queues, fewest := rapid.Bool().Draw(t, "queues"), atOnce
		if queues {
			fewest = 4
		}
		threads := rapid.IntRange(fewest, 1000).Draw(t, "threads")

		const period = 30 * time.Minute
		var p pace
		var delivered, failed float64
		var tries []try
		start := time.Unix(0, 0)
		for now := start; now.Sub(start) < period; p = p.after(tries, now) {
			if len(tries) != p.batchSize() {
				tries = make([]try, p.batchSize())
				for i := range tries {
					tries[i] = try{answer: answer{status: http.StatusOK}, took: latency * time.Duration(1+i/threads)}
					if !queues && i >= threads {
						tries[i] = try{answer: answer{status: http.StatusServiceUnavailable}, took: latency}
					}
				}
				require.Less(t, tries[len(tries)-1].took, Timeout)
			}
			taken := len(tries)
			if !queues {
				taken = min(taken, threads)
			}
			delivered, failed = delivered+float64(taken), failed+float64(len(tries)-taken)
			now = now.Add(tries[len(tries)-1].took)
		}
		capacity := float64(threads) / latency.Seconds()
		require.Greater(t, delivered/period.Seconds(), min(400, capacity/2))
		require.Less(t, failed/delivered, 0.01)
	})
}

func TestBatchesGrowWithABacklogAndShrinkWithoutOne(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	id, _ := w.endpoint(r.url)
	var requests atomic.Int64
	r.will(func(http.ResponseWriter, *http.Request) { requests.Add(1) })
	w.sender.cfg.Now = func() time.Time { return time.UnixMilli(35 * requests.Load()) }
	batch := func(events int) int64 {
		w.exec(`INSERT INTO webhook_deliveries (event_id, endpoint_id, type) SELECT gen_random_uuid(), $1, 'test' FROM generate_series(1, $2)`, id, events)
		before := requests.Load()
		_, err := w.sender.round(t.Context(), id)
		require.NoError(t, err)
		return requests.Load() - before
	}
	require.Equal(t, []int64{atOnce, 2 * atOnce, 1, atOnce}, []int64{batch(3*atOnce + 1), batch(0), batch(0), batch(3 * atOnce)})
}

func TestAReceiverThatCannotTakeTheUsualBatchGetsSmallerOnes(t *testing.T) {
	t.Parallel()
	respond := func(status int, took time.Duration) try { return try{answer: answer{status: status}, took: took} }
	shedding := func(slots int) func(int) try {
		return func(i int) try {
			if i >= slots {
				return respond(http.StatusTooManyRequests, time.Millisecond)
			}
			return respond(http.StatusOK, 50*time.Millisecond)
		}
	}
	for name, receiver := range map[string]func(position int) try{
		"RefusesAbove4":  shedding(4),
		"RefusesAbove8":  shedding(8),
		"RefusesAbove20": shedding(20),
		"QueuesBeyondTheTimeout": func(i int) try {
			if took := time.Duration(i+1) * 700 * time.Millisecond; took < Timeout {
				return respond(http.StatusOK, took)
			}
			return respond(0, Timeout)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var p pace
			var sent, failed float64
			now := time.Unix(0, 0)
			run := func(period time.Duration, receiver func(int) try) {
				for end := now.Add(period); now.Before(end); {
					tries := make([]try, p.batchSize())
					var longest time.Duration
					for i := range tries {
						tries[i] = receiver(i)
						longest = max(longest, tries[i].took)
						if sent++; tries[i].answer.suggestsOverload() {
							failed++
						}
					}
					now = now.Add(longest)
					p = p.after(tries, now)
				}
			}
			run(time.Hour, receiver)
			require.Less(t, failed/sent, 0.06)
			run(longestLimit+time.Minute, shedding(maxAtOnce))
			require.GreaterOrEqual(t, p.batchSize(), atOnce, "the receiver has recovered")
		})
	}
}

func TestAnOutageOrAFewFailingEventsDoNotReduceTheBatch(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusInternalServerError, http.StatusTooManyRequests} {
		for _, failing := range []int{1, atOnce/4 - 1, atOnce} {
			tries := slices.Repeat([]try{{answer: answer{status: http.StatusOK}}}, atOnce)
			for i := range failing {
				tries[i].answer.status = status
			}
			require.Equal(t, atOnce, pace{}.after(tries, time.Unix(0, 0)).batchSize(), failing)
		}
	}
}

func TestA5xxShrinksBatchesOnlyIfRetriesSucceed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status, earlierFailures, want int
	}{
		{http.StatusInternalServerError, 0, 2 * atOnce},
		{http.StatusServiceUnavailable, 0, atOnce},
		{http.StatusInternalServerError, 1, atOnce / 2},
		{http.StatusServiceUnavailable, 1, atOnce / 2},
		{http.StatusTooManyRequests, 0, atOnce / 2},
		{http.StatusUnprocessableEntity, 1, 2 * atOnce},
	} {
		sent := delivery{failures: c.earlierFailures}
		tries := slices.Repeat([]try{
			{delivery: sent, answer: answer{outcome: accepted, status: http.StatusOK}, took: 300 * time.Millisecond},
			{delivery: sent, answer: answer{outcome: refused, status: c.status}, took: 300 * time.Millisecond},
		}, atOnce/2)
		require.Equal(t, c.want, pace{}.after(tries, time.Unix(0, 0)).batchSize(), "%+v", c)
	}
}
