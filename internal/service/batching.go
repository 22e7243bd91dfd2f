package service

import "fmt"

// Batching sizes the group commits of a service. It is embedded in a command's settings and hidden from
// its help: the defaults are right, and what they are worth is measured by setting others (make bench).
type Batching struct {
	MaxBatch int `name:"max-batch" env:"WAYBILL_MAX_BATCH" default:"0" hidden:"" help:"Maximum items per transaction (default 256)."`
	Flushers int `name:"flushers" env:"WAYBILL_FLUSHERS" default:"0" hidden:"" help:"Concurrent transactions per step (default 2). Steps that lock a carrier account always use 1."`
}

// Validate is called before anything is opened.
func (b Batching) Validate() error {
	if b.MaxBatch < 0 || b.Flushers < 0 {
		return fmt.Errorf("WAYBILL_MAX_BATCH, WAYBILL_FLUSHERS: %d and %d must not be negative", b.MaxBatch, b.Flushers)
	}
	return nil
}
