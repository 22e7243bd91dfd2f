package dispatch

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/internal/columns"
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
	err := d.cfg.Txn.InTx(ctx, "account", func(ctx context.Context, tx pgx.Tx) error {
		s, err := d.Begin(ctx, tx, []Account{account}, nil)
		if err != nil {
			return err
		}
		a := s.accounts[account.Name]
		if due = a.ProbeDue(a.now); !due {
			return nil
		}
		if sample, err = a.probeSample(ctx, tx); err != nil {
			return err
		}
		s.modify(account.Name).ProbeAt = a.now.Add(account.Lease) // No other worker probes meanwhile.
		return s.Write(ctx, tx)
	})
	if err != nil || !due {
		return err
	}
	responded := account.Probe(ctx, &Permit{d: d, account: account}, sample)
	d.cfg.Logger.Info("probed an account that is down", zap.String("carrier", account.Name), zap.Bool("responded", responded))
	return d.observe(ctx, account, func(_ *Session, a *state) { a.EndProbe(responded, a.now) })
}

// probeSample returns the order that the next probe quotes: a [policy.Account.ProbeSubject], or else the account's sample.
func (s *state) probeSample(ctx context.Context, tx pgx.Tx) (uuid.UUID, error) {
	tickets, err := heads(ctx, tx, s.queues, func(need policy.Need) reach {
		if need == policy.Purchase {
			return trialReach
		}
		return reach{}
	})
	tickets = slices.DeleteFunc(tickets, func(t ticketRow) bool { return t.obsolete })
	if i := s.ProbeSubject(columns.Values(tickets, func(t *ticketRow) policy.Work { return t.Work }), s.now); i >= 0 {
		return tickets[i].ID, err
	}
	return s.Sample, err
}
