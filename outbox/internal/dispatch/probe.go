package dispatch

import (
	"context"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/outbox/internal/dispatch/policy"
)

// Probe sends a request that buys nothing, about the order of an intent, and reports whether the carrier responded
// properly. It returns true if the account offers no such request.
type Probe func(ctx context.Context, permit *Permit, intentID uuid.UUID) (responded bool)

// startProbes probes the stopped accounts whose turn has come. A round does not wait for a probe, which may hang.
func (d *Dispatcher) startProbes(ctx context.Context, sv survey) {
	for _, s := range sv.accounts {
		if s.config.Probe == nil || !s.ProbeDue(s.now) {
			continue
		}
		run := func() {
			if err := d.probe(ctx, s.config); err != nil && ctx.Err() == nil {
				d.cfg.Logger.Warn("the account was not probed; trying again", zap.String("carrier", s.config.Name), zap.Error(err))
			}
		}
		if d.cfg.Manual {
			run()
		} else {
			d.running.Go(run)
		}
	}
}

func (d *Dispatcher) probe(ctx context.Context, account Account) error {
	var due bool
	var sample uuid.UUID
	err := d.apply(ctx, change{account: account, apply: func(s *Session) {
		a := s.accounts[account.Name]
		if due, sample = a.ProbeDue(a.now), a.LastUnknown; due {
			s.modify(account.Name).BeginProbe(account.Lease, a.now)
		}
	}})
	if err != nil || !due {
		return err
	}
	responded := account.Probe(ctx, &Permit{d: d, account: account}, sample)
	var bulkWaiting bool
	err = d.read(ctx, func(batch *pgx.Batch) {
		batch.Queue(`SELECT EXISTS (SELECT FROM dispatch_tickets WHERE carrier = $1 AND need IN ($2, $3, $4) AND class <> $5)`,
			account.Name, int16(policy.Purchase), int16(policy.Retry), int16(policy.LastCall), int16(policy.High),
		).QueryRow(func(row pgx.Row) error { return row.Scan(&bulkWaiting) })
	})
	if err != nil {
		return err
	}
	d.cfg.Logger.Info("probed an account that is down", zap.String("carrier", account.Name), zap.Bool("responded", responded))
	return d.observe(ctx, account, func(_ *Session, a *state) { a.EndProbe(responded, bulkWaiting, a.now) })
}
