package outbox

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/machine"
)

// RemovedAccount is an account that no running worker has configured, and its open work.
type RemovedAccount = accountstate.Removed

// CheckAccounts finds the accounts that no running worker has configured, and makes their work decide
// again. It returns how many jobs it requeued. Call it about every five seconds.
func (o *Outbox) CheckAccounts(ctx context.Context) (freed int, err error) {
	var removed []string
	err = o.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) (err error) {
		if removed, err = accountstate.MarkRemoved(ctx, tx); err != nil {
			return err
		}
		if err := dispatch.WakeAccounts(ctx, tx, removed); err != nil {
			return err
		}
		freed, err = jobs.FreeRemoved(ctx, tx)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("looking for removed accounts: %w", err)
	}
	for _, name := range removed {
		o.cfg.Logger.Warn("no running worker has this account; it counts as removed", zap.String("carrier", name))
	}
	return freed, nil
}

// admitUnknown decides for an order whose account this worker does not have. Unless the account is
// removed, another worker will take it. certain is false if a call may have been lost with a restore.
func (r *router) admitUnknown(a *applicant, certain bool) admitted {
	name := a.order.carrier
	switch {
	case !slices.Contains(r.removed, name) || r.lost:
		a.buyer.logger.Warn("carrier is not configured here", zap.String("carrier", name))
		return admitted{result: river.JobSnooze(unknownCarrierWait)}
	case !a.progress.MayMove() || !certain:
		concl := machine.ConcludeRemoved(a.progress)
		r.conclude(a, concl, nil)
		return admitted{ended: &concl}
	}
	t := &a.ticket
	t.PriceClass = priceClass(a.order.request)
	if a.progress.Calls > 0 {
		t.Need = policy.Retry
	}
	all := a.order.choices
	if all == nil {
		return r.park(a, name)
	}
	route := all.route()
	names := columns.Values(route, func(i *int) string { return all.List[*i].Carrier })
	i, usable := policy.Prefer(names, func(name string) policy.Standing { return r.standing(a, name) })
	if !usable {
		t.Route, t.Quote = names, all.List[all.Current].Cents // Also the accounts that only other workers have.
		return r.park(a, name)
	}
	trial := r.move(a, route[i])
	if all.Unranked {
		return admitted{result: river.JobSnooze(time.Millisecond)} // The next run collects the quotes.
	}
	r.prefer(a) // It sets the ticket's route.
	return r.admitStep(a, trial)
}
