// Command kafkaconsumer is the example of docs/integrators/events.md. It adds the cost of each label to its
// parcel exactly once, although Kafka may deliver an event several times.
//
// It reads KAFKA_BROKERS, KAFKA_TOPIC and CONSUMER_DATABASE_URL, and runs until SIGTERM or SIGINT.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"
)

const schema = `
	CREATE TABLE IF NOT EXISTS applied_events (event_id uuid PRIMARY KEY, parcel text, tracking_no text, UNIQUE (parcel, tracking_no));
	CREATE TABLE IF NOT EXISTS parcel_costs (parcel text PRIMARY KEY, cents bigint NOT NULL)`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) //nolint:forbidigo // This is main.
	err := run(ctx)
	stopped := ctx.Err() != nil
	stop()
	if !stopped {
		fmt.Fprintln(os.Stderr, "kafkaconsumer:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	db, err := pgx.Connect(ctx, os.Getenv("CONSUMER_DATABASE_URL"))
	if err != nil {
		return err
	}
	defer db.Close(ctx) //nolint:errcheck // The program is ending.
	if _, err := db.Exec(ctx, schema); err != nil {
		return err
	}
	topic := os.Getenv("KAFKA_TOPIC")
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BROKERS"), ",")...),
		kgo.ConsumeTopics(topic),
		kgo.ConsumerGroup(topic+"-costs"),
		kgo.AutoCommitMarks(), // Only the offsets of applied records are committed.
	)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, record := range fetches.Records() {
			if err := apply(ctx, db, record); err != nil {
				return err
			}
			client.MarkCommitRecords(record)
			fmt.Fprintf(os.Stdout, "read partition %d, offset %d\n", record.Partition, record.Offset)
		}
	}
}

func apply(ctx context.Context, db *pgx.Conn, record *kgo.Record) error {
	var id string
	for _, header := range record.Headers {
		if header.Key == "ce_id" {
			id = string(header.Value)
		}
	}
	var event struct {
		Type string `json:"type"`
		Data struct {
			TrackingNo string `json:"tracking_no"`
			CostCents  int64  `json:"cost_cents"`
		} `json:"data"`
	}
	if err := json.Unmarshal(record.Value, &event); err != nil || event.Type != "intent.purchased" {
		return err
	}
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		stored, err := tx.Exec(ctx, `INSERT INTO applied_events VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`,
			id, string(record.Key), event.Data.TrackingNo)
		if err != nil || stored.RowsAffected() == 0 {
			return err // With no new row, the event was applied before.
		}
		_, err = tx.Exec(ctx, `
			INSERT INTO parcel_costs AS p VALUES ($1, $2)
			ON CONFLICT (parcel) DO UPDATE SET cents = p.cents + $2`, string(record.Key), event.Data.CostCents)
		return err
	})
}
