package purchase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/columns"
	"waybill/internal/groupcommit"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// routeRequest is a job that asks the dispatcher for a pass.
type routeRequest struct {
	worker *Worker
	job    *river.Job[jobs.BuyLabel]

	// holder is generated before the transaction, so that a retry after an unknown commit recognises its own permit.
	holder uuid.UUID
}

// routed is the dispatcher's decision about a job: a pass or, if that is nil, the job's result for River.
type routed struct {
	pass   *Pass
	result error

	// account is the intent's account, and ended is set if the order was withdrawn or needs manual review.
	account string
	ended   *machine.Conclusion
}

// Route decides which account an order uses, and whether it goes now or is parked. Without a pass, the error is the
// job's result for River.
func (w *Worker) Route(ctx context.Context, job *river.Job[jobs.BuyLabel]) (*Pass, error) {
	ctx = groupcommit.WithUrgency(ctx, w.urgency(job, nil))
	// An abandoned request would leave its permit to expire.
	r, err := w.routing.Do(context.WithoutCancel(ctx), routeRequest{worker: w, job: job, holder: uuid.New()})
	switch {
	case err != nil:
		return nil, err
	case r.ended != nil:
		w.ReportStored(w.Logger, r.account, *r.ended)
	case errors.Is(r.result, dispatch.Parked):
		if isBulk(job) {
			w.cfg.Dispatcher.RefundBulk()
		}
		w.cfg.Dispatcher.Nudge()
	}
	return r.pass, r.result
}

// routeBatch is the transaction of [Worker.Route]. It needs no lease, because it changes an intent only if no call
// is open and no attempt holds the intent.
func (s *Service) routeBatch(ctx context.Context, requests []routeRequest) ([]routed, error) {
	results := make([]routed, len(requests))
	ids := columns.Values(requests, func(r *routeRequest) uuid.UUID { return r.job.Args.IntentID })
	err := s.cfg.Txn.ForBatches().InTx(ctx, "route", func(ctx context.Context, tx pgx.Tx) error {
		rows, lostCommits, err := intent.Lock(ctx, tx, ids)
		if err != nil {
			return err
		}
		var applicants []*applicant
		for i, id := range ids {
			if row := rows[id]; row != nil {
				applicants = append(applicants, newApplicant(requests[i], row, &results[i]))
			} else {
				results[i] = routed{result: river.JobCancel(fmt.Errorf("there is no label intent %s", id))}
			}
		}
		r := router{Service: s, lostCommits: lostCommits}
		if err := r.begin(ctx, tx, ids, applicants); err != nil {
			return err
		}
		slices.SortStableFunc(applicants, func(a, b *applicant) int {
			return cmp.Or(cmp.Compare(a.ticket.Class, b.ticket.Class), a.ticket.Since.Compare(b.ticket.Since))
		})
		seen := make(map[uuid.UUID]bool, len(ids))
		for _, a := range applicants {
			if seen[a.ticket.ID] {
				*a.decision = routed{result: river.JobSnooze(time.Second)}
			} else {
				*a.decision, seen[a.ticket.ID] = r.route(a), true
			}
		}
		if err := s.cfg.Intents.ConcludeLocked(ctx, tx, r.concluded...); err != nil {
			return err
		}
		return r.session.Write(ctx, tx)
	})
	if err != nil {
		return nil, fmt.Errorf("dispatching %d intents: %w", len(requests), err)
	}
	return results, nil
}

// begin opens the dispatcher's session for every account that the orders may use. That includes current accounts
// that are not configured here, because an order may be parked for those.
func (r *router) begin(ctx context.Context, tx pgx.Tx, ids []uuid.UUID, applicants []*applicant) (err error) {
	var accounts, unknown []dispatch.Account
	for _, a := range applicants {
		if _, known := a.worker.Accounts[a.Order.Carrier]; !known && a.Order.Carrier != "" {
			unknown = append(unknown, dispatch.Account{Name: a.Order.Carrier})
		}
		var names []string
		for _, choice := range a.Order.Choices.All() {
			names = append(names, choice.Carrier)
		}
		for _, name := range append(names, a.Order.Carrier) {
			account, known := a.worker.Accounts[name]
			if known && !slices.ContainsFunc(accounts, func(d dispatch.Account) bool { return d.Name == name }) {
				accounts = append(accounts, r.Limits(account))
			}
		}
	}
	if len(unknown) > 0 {
		batch := &pgx.Batch{}
		accountstate.QueueReadRemoved(batch, &r.removed)
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return err
		}
	}
	r.session, err = r.cfg.Dispatcher.Begin(ctx, tx, append(accounts, unknown...), columns.Values(ids, ticketKey))
	return err
}

func ticketKey(id *uuid.UUID) dispatch.Key {
	return dispatch.Key{Kind: jobs.BuyLabel{}.Kind(), ID: *id}
}
