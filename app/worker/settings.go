package worker

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"waybill/internal/durable"
	"waybill/internal/kafka"
	"waybill/internal/service"
	"waybill/storage/archive/archiver"
	"waybill/storage/document"
)

// Settings configures a worker. Every setting is a flag and an environment variable.
type Settings struct {
	service.Database  `embed:""`
	service.Batching  `embed:""`
	service.Retention `embed:""`
	service.Startup   `embed:""`
	Durability        durable.Settings  `embed:""`
	Storage           document.Settings `embed:""`
	Kafka             kafka.Settings    `embed:""`
	History           archiver.Settings `embed:""`

	AdminAddr       string         `name:"admin-addr" env:"WAYBILL_WORKER_ADMIN_ADDR,WAYBILL_ADMIN_ADDR" default:"127.0.0.1:9081" placeholder:"HOST:PORT" help:"Listen address for the worker's /metrics, /healthz, /readyz and /debug/pprof/ (default ${default}). Keep it private."`
	Carriers        string         `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml."`
	Lease           time.Duration  `env:"WAYBILL_LEASE" default:"30s" placeholder:"DURATION" help:"Time after which another worker may take over an attempt (default ${default}). It applies only to the simulator, and to accounts that set both class and base_url. For any other account, set lease in carriers.yaml."`
	CarrierTimeout  time.Duration  `name:"carrier-timeout" env:"WAYBILL_CARRIER_TIMEOUT" default:"20s" placeholder:"DURATION" help:"Timeout of one carrier call (default ${default}). It must be shorter than the lease, and applies to the same accounts as WAYBILL_LEASE. For any other account, set timeout in carriers.yaml."`
	MaxWorkers      int            `name:"max-workers" env:"WAYBILL_MAX_WORKERS" default:"2500" placeholder:"N" help:"Maximum concurrent calls per carrier (default ${default}). Set it above labels per second × (latency + 0.1 s)."`
	MinBulkRate     int            `name:"min-bulk-rate" env:"WAYBILL_MIN_BULK_RATE" default:"100" placeholder:"N" help:"Bulk purchases per second that this worker keeps starting while it yields to a slow API (default ${default})."`
	WebhookNetworks []netip.Prefix `name:"webhook-networks" env:"WAYBILL_WEBHOOK_NETWORKS" placeholder:"CIDR" help:"Private networks in which webhook endpoints are allowed, such as 10.20.0.0/16. Public addresses are always allowed."`
	LogLevel        string         `name:"log-level" env:"WAYBILL_LOG_LEVEL" default:"info" enum:"debug,info,warn,error" help:"Minimum log level: debug, info, warn or error (default ${default}). Attempts are logged at info."`

	MaxChargeableCalls   int `name:"max-chargeable-calls" env:"WAYBILL_MAX_CHARGEABLE_CALLS" default:"3" placeholder:"N" help:"Purchase calls per order that could each have been charged, before it fails or needs review (default ${default})."`
	MaxUnreadableCalls   int `name:"max-unreadable-calls" env:"WAYBILL_MAX_UNREADABLE_CALLS" default:"2" placeholder:"N" help:"The lower cap on chargeable calls after an unreadable response (default ${default})."`
	PauseAfterUnreadable int `name:"pause-after-unreadable" env:"WAYBILL_PAUSE_AFTER_UNREADABLE" default:"5" placeholder:"N" help:"Consecutive unreadable success responses that pause an account (default ${default})."`

	ReviewAfter time.Duration `name:"review-after" env:"WAYBILL_REVIEW_AFTER" default:"30s" placeholder:"DURATION" help:"How long UPS or FedEx is searched for a lost purchase before manual review is requested (default ${default}). The search then continues for a day."`

	KeepDocumentsDays    int `name:"keep-documents-days" env:"WAYBILL_KEEP_DOCUMENTS_DAYS" placeholder:"DAYS" help:"Delete label documents and customs forms after this many days (default: never)."`
	KeepPersonalDataDays int `name:"keep-personal-data-days" env:"WAYBILL_KEEP_PERSONAL_DATA_DAYS" placeholder:"DAYS" help:"Erase addresses, notes and documents this many days after an intent ends (default: never)."`
}

// Validate reports everything that is wrong with the settings at once, before anything is opened.
func (s Settings) Validate() error {
	errs := []error{s.Database.Validate(), s.Batching.Validate(), s.Retention.Validate(), s.Startup.Validate(), s.History.Check(s.KeepPersonalDataDays)}
	if _, _, err := net.SplitHostPort(s.AdminAddr); err != nil {
		errs = append(errs, fmt.Errorf("WAYBILL_ADMIN_ADDR: %q is not a HOST:PORT such as 127.0.0.1:9081", s.AdminAddr))
	}
	if s.Lease < minLease {
		errs = append(errs, fmt.Errorf("WAYBILL_LEASE: %s is shorter than %s", s.Lease, minLease))
	}
	if s.CarrierTimeout <= 0 || s.CarrierTimeout >= s.Lease {
		errs = append(errs, fmt.Errorf("WAYBILL_CARRIER_TIMEOUT: %s must be more than 0 and less than the lease of %s",
			s.CarrierTimeout, s.Lease))
	}
	if s.ReviewAfter <= 0 || s.ReviewAfter > time.Hour {
		errs = append(errs, fmt.Errorf("WAYBILL_REVIEW_AFTER: %s must be more than 0 and at most 1h", s.ReviewAfter))
	}
	for _, limit := range []struct {
		name               string
		value, least, most int
	}{
		{"WAYBILL_MAX_WORKERS", s.MaxWorkers, 1, maxWorkers},
		{"WAYBILL_MAX_CHARGEABLE_CALLS", s.MaxChargeableCalls, 1, 50},
		{"WAYBILL_MAX_UNREADABLE_CALLS", s.MaxUnreadableCalls, 1, 50},
		{"WAYBILL_PAUSE_AFTER_UNREADABLE", s.PauseAfterUnreadable, 1, 1_000_000},
		{"WAYBILL_MIN_BULK_RATE", s.MinBulkRate, 1, 1_000_000},
		{"WAYBILL_KEEP_DOCUMENTS_DAYS", s.KeepDocumentsDays, 0, 36_500},
		{"WAYBILL_KEEP_PERSONAL_DATA_DAYS", s.KeepPersonalDataDays, 0, 36_500},
	} {
		if limit.value < limit.least || limit.value > limit.most {
			errs = append(errs, fmt.Errorf("%s: %d is not between %d and %d", limit.name, limit.value, limit.least, limit.most))
		}
	}
	return errors.Join(errs...)
}

const (
	// minLease is what a claim, a call and a commit need at the very least. Tests go that low.
	minLease = 100 * time.Millisecond

	// maxWorkers is River's own limit for a queue.
	maxWorkers = 10_000
)
