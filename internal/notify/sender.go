package notify

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/columns"
	"waybill/internal/connlimit"
	"waybill/internal/monitor"
)

// sendTimeout bounds one statement. By then, polling has made its notifications unnecessary.
const sendTimeout = time.Second

// Notification is a payload for the listeners of a channel.
type Notification struct{ Channel, Payload string }

// Sender sends notifications in the background, after the commits that they announce. It is safe for concurrent use.
//
// No other code may send one. A NOTIFY inside a transaction fails its commit while the notification queue is full,
// which any database on the server can cause. It also holds a server-wide lock until the transaction is on disk and on
// its standbys, so all such commits take turns. A NOTIFY on its own writes no data, and waits for neither.
type Sender struct {
	DB *pgxpool.Pool

	// Log reports when the server refuses notifications.
	Log *monitor.Log

	mu      sync.Mutex
	pending []Notification
	sending chan struct{} // It is nil while nothing is being sent, and is closed when that ends.
}

// Send queues notifications and returns at once. Equal notifications that wait together are sent once.
func (s *Sender) Send(ctx context.Context, notifications ...Notification) {
	if s == nil || len(notifications) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range notifications {
		if !slices.Contains(s.pending, n) {
			s.pending = append(s.pending, n)
		}
	}
	if s.sending == nil {
		s.sending = make(chan struct{})
		go s.sendPending(connlimit.Without(context.WithoutCancel(ctx))) // It also sends the notifications of later callers.
	}
}

func (s *Sender) sendPending(ctx context.Context) {
	for batch := s.take(); len(batch) > 0; batch = s.take() {
		sending, cancel := context.WithTimeout(ctx, sendTimeout)
		_, err := s.DB.Exec(sending, `SELECT pg_notify(channel, payload) FROM unnest($1::text[], $2::text[]) AS n (channel, payload)`,
			columns.Values(batch, func(n *Notification) string { return n.Channel }),
			columns.Values(batch, func(n *Notification) string { return n.Payload }))
		cancel()
		if err == nil || refused(err) {
			s.Log.Report(err)
		}
	}
}

// refused is false for an outage, a timeout or a failover, which the transactions report.
func refused(err error) bool {
	pg, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (pg.Code[:2] == "54" || pg.Code[:2] == "42") // The queue is full, or a privilege is missing.
}

// take returns the pending notifications. If there are none, it records that sending has ended.
func (s *Sender) take() []Notification {
	s.mu.Lock()
	defer s.mu.Unlock()
	batch := s.pending
	if s.pending = nil; len(batch) == 0 {
		close(s.sending)
		s.sending = nil
	}
	return batch
}

// Wait returns when the queued notifications have been sent or given up.
func (s *Sender) Wait() {
	s.mu.Lock()
	sending := s.sending
	s.mu.Unlock()
	if sending != nil {
		<-sending
	}
}
