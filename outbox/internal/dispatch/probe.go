package dispatch

import (
	"context"
	"uuid"

	"go.uber.org/zap"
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
		if due, sample = a.ProbeDue(a.now), a.Sample; due {
			s.modify(account.Name).ProbeAt = a.now.Add(account.Lease) // No other worker probes meanwhile.
		}
	}})
	if err != nil || !due {
		return err
	}
	responded := account.Probe(ctx, &Permit{d: d, account: account}, sample)
	d.cfg.Logger.Info("probed an account that is down", zap.String("carrier", account.Name), zap.Bool("responded", responded))
	return d.observe(ctx, account, func(_ *Session, a *state) { a.EndProbe(responded, a.now) })
}
