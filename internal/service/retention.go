package service

import (
	"fmt"
	"time"
)

// Retention is the setting that every program needs which completes idempotency keys.
type Retention struct {
	KeyTTL time.Duration `name:"key-ttl" env:"WAYBILL_KEY_TTL" default:"24h" placeholder:"DURATION" help:"Retention of completed idempotency keys (default ${default}). Set it above callers' retry period, and identically in all programs."`
}

// Validate is called before anything is opened.
func (r Retention) Validate() error {
	if r.KeyTTL < time.Minute {
		return fmt.Errorf("WAYBILL_KEY_TTL: %s is below the minimum of 1m", r.KeyTTL)
	}
	return nil
}
