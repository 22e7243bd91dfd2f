package purchase

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/columns"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// CheckAccounts finds the accounts that no running worker has configured, and makes their work decide
// again. It returns how many jobs it requeued.
func (s *Service) CheckAccounts(ctx context.Context) (freed int, err error) {
	var removed []string
	err = s.cfg.Txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) (err error) {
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
		s.cfg.Logger.Warn("no running worker has this account; it counts as removed", zap.String("carrier", name))
	}
	return freed, nil
}

// routeUnknown decides for an order whose account this worker does not have. Unless the account is
// removed, another worker will take it. mayMove is true if the order provably has no label.
func (r *router) routeUnknown(a *applicant, mayMove bool) routed {
	name := a.Order.Carrier
	switch {
	case !slices.Contains(r.removed, name) || r.lostCommits:
		a.worker.Logger.Warn("carrier is not configured here", zap.String("carrier", name))
		return routed{result: river.JobSnooze(UnknownAccountWait)}
	case !mayMove:
		conclusion := machine.ConcludeRemoved(a.Progress)
		r.conclude(a, conclusion, nil)
		return routed{ended: &conclusion}
	}
	t := &a.ticket
	if a.Progress.Calls > 0 {
		t.Need = policy.Retry
	}
	all := a.Order.Choices
	if all == nil {
		return r.park(a, name)
	}
	route := all.Route()
	names := columns.Values(route, func(i *int) string { return all.List[*i].Carrier })
	i, usable := policy.Prefer(route, a.Order.Class, func(i int) policy.Standing { return r.standingOf(a, all.List[i]) })
	if !usable {
		t.Route, t.Quote = names, all.List[all.Current].Cents // Also the accounts that only other workers have.
		return r.park(a, name)
	}
	trial := r.move(a, route[i])
	if all.Unranked {
		return routed{result: river.JobSnooze(time.Millisecond)} // The next run collects the quotes.
	}
	r.prefer(a) // It sets the ticket's route.
	return r.askForStep(a, trial)
}
