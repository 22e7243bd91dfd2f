// Package notify sends and receives Postgres notifications. They are only hints that save a wait: a notification
// is lost while its receiver is disconnected, so every receiver also polls.
package notify

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// JobsChannel is the channel on which workers are told of new jobs. A payload is the name of a queue.
const JobsChannel = "waybill_jobs"

// Listen passes a channel's payloads to receive, until ctx ends or its connection fails. It opens a connection of its
// own, which must not go through a transaction pooler. It tells listening when notifications start and stop arriving.
func Listen(ctx context.Context, db *pgxpool.Pool, channel string, listening func(bool), receive func(payload string)) error {
	conn, err := pgx.ConnectConfig(ctx, db.Config().ConnConfig.Copy())
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = conn.Close(ctx)
	}()
	if _, err := conn.Exec(ctx, "LISTEN "+channel); err != nil {
		return fmt.Errorf("listening: %w", err)
	}
	listening(true)
	defer listening(false)
	for {
		n, err := conn.WaitForNotification(ctx)
		if err != nil {
			return fmt.Errorf("waiting for a notification: %w", err)
		}
		receive(n.Payload)
	}
}
