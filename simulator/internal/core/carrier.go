// Package core is the behaviour that all dialects share: purchases, faults, voids, lookups and
// credentials. It knows no dialect.
package core

import (
	"cmp"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/singleflight"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
)

// Config describes one carrier account and its initial behaviour.
type Config struct {
	// LedgerPath is the ledger's file. It is created if absent and loaded if present.
	LedgerPath string

	// RequestLogPath, if set, is a file that gets one JSON line for each request to a carrier's route.
	RequestLogPath string

	// Carrier, Account and Currency appear on invoices. The defaults are "sim", "SIM-1" and "USD".
	Carrier  string
	Account  string
	Currency string

	// Secret is the bearer token, API key or client secret that calls need. If empty, any is accepted.
	Secret string

	// Faults apply until PUT /_sim/faults replaces them. An empty mode means keyed.
	Faults fault.Faults

	// Seed makes the draws of faults and latencies repeatable.
	Seed uint64

	// Now is the clock of the ledger. It has no default.
	Now func() time.Time

	// Logger may be nil.
	Logger *zap.Logger

	// OnCharge is called after each charge is on disk and before the response. OnHang is called
	// when a call begins to hang. Both may be nil. Tests use them to avoid sleeping.
	OnCharge func(ledger.Entry)
	OnHang   func()

	// OnManifest is called after each form is stored and before the response. It may be nil.
	OnManifest func(ledger.Manifest)
}

// Carrier is the state behind all dialects. It is safe for concurrent use.
type Carrier struct {
	Config
	Ledger   *ledger.Ledger
	Prepared *ledger.Prepared
	Injector *fault.Injector

	Handovers   *ledger.Handovers
	manifesting sync.Mutex // serialises the choice of parcels with the creation of their forms

	flights singleflight.Group // merges concurrent purchases by key, and voids by label

	mu      sync.Mutex
	claimed map[string]bool      // remote ids with a charge in flight
	tokens  map[string]time.Time // expiry times of OAuth tokens

	draining chan struct{} // closed by Drain
	drain    sync.Once
	late     sync.WaitGroup // pending late charges
}

// Open applies the defaults and loads the carrier's files.
func Open(cfg Config) (*Carrier, error) {
	cfg.Carrier = cmp.Or(cfg.Carrier, "sim")
	cfg.Account = cmp.Or(cfg.Account, "SIM-1")
	cfg.Currency = cmp.Or(cfg.Currency, "USD")
	cfg.Faults.Mode = cmp.Or(cfg.Faults.Mode, fault.Keyed)
	cfg.Logger = cmp.Or(cfg.Logger, zap.NewNop())
	if cfg.Now == nil {
		return nil, errors.New("simulator: Config.Now is nil")
	}
	if err := cfg.Faults.Validate(); err != nil {
		return nil, err
	}
	l, err := ledger.Open(cfg.LedgerPath, cfg.Logger.Named("ledger"))
	if err != nil {
		return nil, err
	}
	prepared, err := ledger.OpenPrepared(cfg.LedgerPath+".prepared", cfg.Logger)
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return &Carrier{
		Config: cfg, Ledger: l, Prepared: prepared, Handovers: ledger.OpenHandovers(prepared), Injector: fault.NewInjector(cfg.Faults, cfg.Seed),
		claimed: map[string]bool{}, tokens: map[string]time.Time{}, draining: make(chan struct{}),
	}, nil
}

// Drain ends all current and future hangs and delays.
func (c *Carrier) Drain() { c.drain.Do(func() { close(c.draining) }) }

// Close drains, completes pending late charges and closes the files.
func (c *Carrier) Close() error {
	c.Drain()
	c.late.Wait()
	return errors.Join(c.Ledger.Close(), c.Prepared.Close())
}

// Delay waits for the configured latency of one call.
func (c *Carrier) Delay() { c.sleep(c.Injector.Latency()) }

func (c *Carrier) sleep(d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-c.draining:
	}
}

func milliseconds(ms int) time.Duration { return time.Duration(ms) * time.Millisecond }
