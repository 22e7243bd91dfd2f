package waiters

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/test/testdb"
)

// listening returns a hub that has received notifications for two polls.
func listening(t *testing.T, read func(context.Context, []uuid.UUID) ([]bool, error)) *Hub[bool] {
	t.Helper()
	h := New(t.Context(), Config[bool]{
		DB: testdb.New(t), Logger: zaptest.NewLogger(t), Listen: true, Poll: time.Hour,
		Read: read, Ended: func(ended bool) bool { return ended },
	})
	t.Cleanup(h.Close)
	await(t, h, func() bool { return h.listening })
	h.Poll()
	h.Poll()
	return h
}

func await(t *testing.T, h *Hub[bool], condition func() bool) {
	t.Helper()
	require.Eventually(t, func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return condition()
	}, 30*time.Second, time.Millisecond)
}

func allEnded(_ context.Context, ids []uuid.UUID) ([]bool, error) {
	return slices.Repeat([]bool{true}, len(ids)), nil
}

func TestNotificationBeforeJoinIsRemembered(t *testing.T) {
	t.Parallel()
	h, id := listening(t, allEnded), uuid.New()
	require.False(t, h.mayHaveEnded(id), "waiting for a new intent costs no query")
	testdb.Exec(t, h.cfg.DB, `SELECT pg_notify($1, $2)`, Channel, Payload([]uuid.UUID{id}))
	await(t, h, func() bool { return h.mayHaveEnded(id) })
	h.Poll()
	require.True(t, <-h.Join(id))
}

func TestFailedReadIsRetriedWithTheNextPoll(t *testing.T) {
	t.Parallel()
	var reads atomic.Int32
	h := listening(t, func(ctx context.Context, ids []uuid.UUID) ([]bool, error) {
		if reads.Add(1) == 1 {
			return nil, errors.New("connection lost")
		}
		return allEnded(ctx, ids)
	})
	for range 100 * polledAtOnce { // So many that a poll is unlikely to pick ours.
		h.Join(uuid.New())
	}
	id := uuid.New()
	result := h.Join(id)
	h.notified([]uuid.UUID{id})
	await(t, h, func() bool { _, due := h.due[id]; return due && reads.Load() == 1 })
	h.Poll()
	require.True(t, <-result)
}

func TestPollsAreFrequentWithoutNotifications(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var ended atomic.Bool
		var reads atomic.Int32
		h := New(t.Context(), Config[bool]{
			Logger: zaptest.NewLogger(t), Poll: time.Second, Ended: func(ended bool) bool { return ended },
			Read: func(_ context.Context, ids []uuid.UUID) ([]bool, error) {
				reads.Add(1)
				return slices.Repeat([]bool{ended.Load()}, len(ids)), nil
			},
		})
		defer h.Close()
		synctest.Sleep(time.Hour)
		require.Zero(t, reads.Load(), "nobody is waiting")

		result := h.Join(uuid.New())
		synctest.Sleep(time.Second)
		ended.Store(true)
		synctest.Sleep(60 * time.Millisecond)
		require.Len(t, result, 1)

		for range 10_000 {
			h.Join(uuid.New())
		}
		require.Equal(t, time.Second, h.pollInterval(), "a poll for many waiters is expensive")
	})
}

// While the notification queue is full, the hub still listens but receives nothing.
func TestAPollIsBoundedOnlyWhileNotificationsArrive(t *testing.T) {
	t.Parallel()
	polled := make(chan int, 1)
	h := listening(t, func(_ context.Context, ids []uuid.UUID) ([]bool, error) {
		polled <- len(ids)
		return make([]bool, len(ids)), nil
	})
	for range 3 * polledAtOnce {
		h.Join(uuid.New())
	}
	h.Poll()
	require.Equal(t, 3*polledAtOnce, <-polled)
	h.notified([]uuid.UUID{uuid.New()})
	h.Poll()
	require.Equal(t, polledAtOnce, <-polled)
}
