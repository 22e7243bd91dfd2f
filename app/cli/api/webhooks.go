package api

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/alecthomas/kong"

	"waybill/internal/command"
	"waybill/internal/kafka"
	"waybill/internal/service"
	"waybill/outbox/events"
	"waybill/storage/audit"
	"waybill/webhook"
)

// WebhookCommands manage where callers hear of events: see docs/integrators/events.md.
type WebhookCommands struct {
	Create    createWebhookCommand    `cmd:"" help:"Create an endpoint: a URL or a Kafka topic. A URL's signing secret is printed on standard output, only once."`
	List      listWebhooksCommand     `cmd:"" help:"List endpoints, including disabled ones."`
	Rotate    rotateWebhookCommand    `cmd:"" help:"Create and print a new signing secret. Both secrets sign events for 24 hours."`
	Disable   disableWebhookCommand   `cmd:"" help:"Unsubscribe an endpoint. It never gets the events that happen while it is disabled. After a 410 response, this clears the overview's warning."`
	Enable    enableWebhookCommand    `cmd:"" help:"Enable an endpoint that was disabled manually or by a 410 response."`
	Test      testWebhookCommand      `cmd:"" help:"Send a test event through a worker. Exits with status 1 unless the response is 2xx, or Kafka acknowledges it."`
	Log       logWebhookCommand       `cmd:"" help:"Show an endpoint's recent events and their delivery status."`
	Redeliver redeliverWebhookCommand `cmd:"" help:"Redeliver one event, or all undelivered events since a given time."`
	Encrypt   convertSecretsCommand   `cmd:"" help:"Encrypt all signing secrets with the first key in WAYBILL_WEBHOOK_ENCRYPTION_KEYS. Give the workers the key first."`
	Decrypt   convertSecretsCommand   `cmd:"" help:"Store all signing secrets unencrypted."`
}

type createWebhookCommand struct {
	service.Database `embed:""`

	Caller string        `required:"" placeholder:"NAME" help:"The caller whose events the endpoint receives."`
	URL    string        `name:"url" xor:"destination" required:"" placeholder:"URL" help:"Where events are sent: https://..., or http:// on the worker's own machine. Private addresses must be in the workers' WAYBILL_WEBHOOK_NETWORKS."`
	Topic  string        `name:"kafka-topic" xor:"destination" required:"" placeholder:"TOPIC" help:"An existing Kafka topic to publish events to. The workers need WAYBILL_KAFKA_BROKERS."`
	Events []events.Type `placeholder:"TYPE" help:"The types of events that are sent, e.g. intent.purchased,label.voided (default: all but label.scanned and the tracking events)."`
}

// Validate checks the endpoint before the database is opened.
func (c createWebhookCommand) Validate() error {
	if err := c.Database.Validate(); err != nil {
		return err
	}
	if c.Topic != "" {
		return errors.Join(kafka.CheckTopicName(c.Topic), webhook.CheckTypes(c.Events))
	}
	if c.URL == "" {
		return nil // kong says which flag is missing
	}
	return errors.Join(webhook.CheckURL(c.URL), webhook.CheckTypes(c.Events))
}

// Run makes an endpoint. Nothing but the secret goes to standard output, so that scripts can take it.
func (c createWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(ctx context.Context, endpoints *webhook.Endpoints) error {
		if c.URL == "" {
			id, err := endpoints.CreateTopic(ctx, c.Caller, c.Topic, c.Events)
			if err == nil {
				fmt.Fprintf(p.Stderr, "Endpoint %s for %s. Workers with WAYBILL_KAFKA_BROKERS publish its events.\n", id, c.Caller)
			}
			return err
		}
		id, secret, err := endpoints.Create(ctx, c.Caller, c.URL, c.Events)
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "Endpoint %s for %s. Its secret is not shown again.\n", id, c.Caller)
		fmt.Fprintln(p.Stdout, secret)
		if err := endpoints.CheckNetwork(ctx, c.URL); err != nil {
			fmt.Fprintf(p.Stderr, "Warning: %v.\n", err)
		}
		return nil
	})
}

type listWebhooksCommand struct {
	service.Database `embed:""`
}

// Run lists the endpoints as a table.
func (c listWebhooksCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.ForReading(), func(ctx context.Context, endpoints *webhook.Endpoints) error {
		found, err := endpoints.List(ctx)
		if err != nil {
			return err
		}
		table := command.NewTable(p.Stdout, "ENDPOINT ID", "CALLER", "URL", "EVENTS", "WAITING", "STATE")
		for _, e := range found {
			types := "all"
			if len(e.Types) > 0 {
				types = fmt.Sprint(e.Types)
			}
			table.Row(e.ID, e.CallerID, e.URL, types, e.Due, endpointState(e))
		}
		return table.Flush()
	})
}

func endpointState(e webhook.Endpoint) string {
	switch e.Condition {
	case webhook.Gone:
		return "disabled " + e.DisabledAt.UTC().Format(time.RFC3339) + " by a 410 response"
	case webhook.Disabled:
		return "disabled " + e.DisabledAt.UTC().Format(time.RFC3339)
	case webhook.Failing:
		return fmt.Sprintf("fails (%d in a row)", e.Failures)
	case webhook.PartlyFailing:
		return "fails for some events"
	default:
		return "enabled"
	}
}

// oneWebhook is what a command needs that is about one endpoint.
type oneWebhook struct {
	service.Database `embed:""`

	Endpoint uuid.UUID `arg:"" name:"endpoint-id" help:"The endpoint's id, as \"waybill webhooks list\" shows it."`
}

type rotateWebhookCommand struct {
	oneWebhook `embed:""`
}

// Run changes the secret and prints the new one alone.
func (c rotateWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(ctx context.Context, endpoints *webhook.Endpoints) error {
		secret, err := endpoints.Rotate(ctx, c.Endpoint)
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "The previous secret also signs events for %s.\n", webhook.Overlap)
		fmt.Fprintln(p.Stdout, secret)
		return nil
	})
}

type disableWebhookCommand struct {
	oneWebhook `embed:""`
	Audit      audit.Flags `embed:""`
}

// Run disables an endpoint.
func (c disableWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(_ context.Context, endpoints *webhook.Endpoints) error {
		err := endpoints.Disable(attributed(p, c.Audit), c.Endpoint)
		if err == nil {
			fmt.Fprintln(p.Stderr, "The endpoint is disabled. Events that happen before it is enabled again are never sent to it.")
		}
		return err
	})
}

type enableWebhookCommand struct {
	oneWebhook `embed:""`
}

// Run enables an endpoint.
func (c enableWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(ctx context.Context, endpoints *webhook.Endpoints) error {
		return endpoints.Enable(ctx, c.Endpoint)
	})
}

type testWebhookCommand struct {
	oneWebhook `embed:""`

	Wait time.Duration `default:"30s" placeholder:"DURATION" help:"How long to wait for the worker and the endpoint (default ${default})."`
}

// Run sends a test and tells what became of it.
func (c testWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(ctx context.Context, endpoints *webhook.Endpoints) error {
		ctx, cancel := context.WithTimeout(ctx, c.Wait)
		defer cancel()
		try, err := endpoints.Test(ctx, c.Endpoint)
		if err != nil {
			return err
		}
		fmt.Fprintln(p.Stdout, say(try))
		switch {
		case try.Delivered():
			return nil
		case try.Forbidden():
			return errors.New("the endpoint's address is not public: name its network in the workers' WAYBILL_WEBHOOK_NETWORKS")
		default:
			return errors.New("the endpoint did not accept the test event")
		}
	})
}

type logWebhookCommand struct {
	oneWebhook `embed:""`

	Undelivered bool `help:"Only events that were not delivered."`
	Limit       int  `default:"50" placeholder:"N" help:"Maximum events to show (default ${default})."`
}

// Run shows the log as a table.
func (c logWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.ForReading(), func(ctx context.Context, endpoints *webhook.Endpoints) error {
		found, err := endpoints.Log(ctx, c.Endpoint, c.Undelivered, c.Limit)
		if err != nil {
			return err
		}
		table := command.NewTable(p.Stdout, "EVENT ID", "TYPE", "INTENT ID", "HAPPENED", "STATE", "TRIES", "LAST TRY")
		for _, d := range found {
			intent, last := "-", "-"
			if d.IntentID != nil {
				intent = d.IntentID.String()
			}
			if n := len(d.Tries); n > 0 {
				last = say(d.Tries[n-1])
			}
			table.Row(d.EventID, d.Type, intent,
				d.OccurredAt.UTC().Format(time.RFC3339), d.State, len(d.Tries), last)
		}
		return table.Flush()
	})
}

// say tells of one try in a few words.
func say(t webhook.Try) string {
	status := ""
	if t.Status != 0 {
		status = fmt.Sprintf(" with %d", t.Status)
	}
	if t.Reason != "" {
		status = " (" + t.Reason + ")"
	}
	return fmt.Sprintf("%s%s after %d ms, at %s", t.Outcome, status, t.TookMS, t.At.UTC().Format(time.RFC3339))
}

type redeliverWebhookCommand struct {
	oneWebhook `embed:""`
	Audit      audit.Flags `embed:""`

	Event uuid.UUID `xor:"what" required:"" placeholder:"ID" help:"The event to redeliver, even if it was delivered."`
	Since time.Time `xor:"what" required:"" placeholder:"TIME" help:"Redeliver undelivered events since this time, such as 2026-03-01T02:00:00Z."`

	Delivered bool `help:"With --since, also redeliver the events that were delivered, such as after a topic was lost."`
}

// Run has events sent again, by the next worker that looks.
func (c redeliverWebhookCommand) Run(p *command.Process) error {
	return withEndpoints(p, c.Database, func(_ context.Context, endpoints *webhook.Endpoints) error {
		n, err := c.redeliver(attributed(p, c.Audit), endpoints)
		if err == nil {
			fmt.Fprintf(p.Stderr, "Events queued for redelivery: %d.\n", n)
		}
		return err
	})
}

func (c redeliverWebhookCommand) redeliver(ctx context.Context, endpoints *webhook.Endpoints) (int64, error) {
	if c.Event != uuid.Nil() {
		return 1, endpoints.Redeliver(ctx, c.Endpoint, c.Event)
	}
	if c.Delivered {
		return endpoints.RedeliverAllSince(ctx, c.Endpoint, c.Since)
	}
	return endpoints.RedeliverSince(ctx, c.Endpoint, c.Since)
}

// convertSecretsCommand encrypts or decrypts, according to its name.
type convertSecretsCommand struct {
	service.Database `embed:""`
}

// Run converts the stored secrets.
func (c convertSecretsCommand) Run(p *command.Process, k *kong.Context) error {
	return withEndpoints(p, c.Database, func(ctx context.Context, endpoints *webhook.Endpoints) error {
		convert := endpoints.Encrypt
		if k.Selected().Name == "decrypt" {
			convert = endpoints.Decrypt
		}
		n, err := convert(ctx)
		if err == nil {
			fmt.Fprintf(p.Stderr, "Endpoints converted: %d.\n", n)
		}
		return err
	})
}
