package day

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"time"

	"waybill/test/day/promise"
	"waybill/test/day/record"
	"waybill/test/rig"
)

// patience is how long the night waits without progress. Invariant L8 allows 60 seconds once faults
// have stopped and quiet periods have passed.
const patience = 70 * time.Second

// night lets the remaining work finish, passes a long weekend and reconciles the invoices. The operator then ends
// every wait that is left, and the record is completed. Labels bought after the invoices are accrued.
func (w *warehouse) night(ctx context.Context) (err error) {
	w.day.Leftovers, err = w.rest(ctx, func(open record.Sample) int { return len(promise.Unexplained(w.day, open)) })
	if err != nil {
		return err
	}
	if err := w.longWeekend(ctx); err != nil {
		return err
	}
	if _, err := w.rest(ctx, func(record.Sample) int { return 0 }); err != nil {
		return err
	}
	if err := w.reconcileInvoices(ctx); err != nil {
		return err
	}
	if err := errors.Join(w.settleDoubts(ctx), w.raiseSpendLimits(ctx)); err != nil {
		return err
	}
	if _, err := w.rest(ctx, func(open record.Sample) int { return len(open.Intents) }); err != nil {
		return err
	}
	for _, c := range w.carriers {
		if err := c.readForms(ctx); err != nil {
			return err
		}
	}
	return errors.Join(w.readOrders(ctx), w.readEvents(ctx), w.readCarriers(), w.readBooks(ctx))
}

// rest waits until no voids are pending and busy counts no intents, or until the sum stops falling.
// It returns the unfinished intents.
func (w *warehouse) rest(ctx context.Context, busy func(open record.Sample) int) (open record.Sample, err error) {
	err = rig.Wait{Interval: time.Second, Patience: patience}.Drain(ctx, "the warehouse is at rest", func() (int, error) {
		if open, err = w.unfinished(ctx); err != nil {
			return 0, err
		}
		voids, err := w.labels(ctx, "?state=requested")
		if err := errors.Join(err, w.readCarriers()); err != nil {
			return 0, err
		}
		return busy(open) + len(voids), nil
	})
	if errors.Is(err, rig.ErrStalled) {
		return open, nil // The promises judge what remains.
	}
	return open, err
}

// unfinished uses one list of all intents, because two lists by state could miss an intent that changes state.
func (w *warehouse) unfinished(ctx context.Context) (record.Sample, error) {
	all, err := w.sample(ctx, "")
	all.Intents = slices.DeleteFunc(all.Intents, func(i record.Intent) bool { return !i.Open() })
	return all, err
}

// labels lists all callers' labels, including the discarded ones.
func (w *warehouse) labels(ctx context.Context, query string) ([]record.Label, error) {
	var labels []record.Label
	for caller := range w.keys {
		path := "/v1/labels"
		if caller == operator {
			path = "/v1/discarded-labels"
		}
		p, err := w.list(ctx, caller, path+query)
		if err != nil {
			return nil, err
		}
		labels = append(labels, p.Labels...)
	}
	return labels, nil
}

// settleDoubts follows the runbook for each intent that needs manual review, with the ledger as the carrier's portal.
func (w *warehouse) settleDoubts(ctx context.Context) error {
	doubts, err := w.sample(ctx, record.InDoubt)
	if err != nil {
		return err
	}
	sales, settled := w.day.Sales(), map[string]int{}
	for _, i := range doubts.Intents {
		if !i.NeedsReview() {
			continue
		}
		decision := map[string]any{"verdict": "not_bought_try_again", "attempts": i.Attempts}
		if sold := sales[i.Reference]; len(sold) > 0 {
			s := sold[0]
			decision = map[string]any{
				"verdict": "bought", "account": w.carriers[s.Account.Name].number(), "carrier_label_id": s.LabelID,
				"tracking_no": s.TrackingNo, "service": s.Service(), "cost_cents": s.Cents, "currency": "USD",
			}
		}
		decision["actor"], decision["why"] = "ada", "checked the carrier's portal"
		r := w.call(ctx, operator, http.MethodPost, "/v1/intents/"+i.ID+"/settle", decision, "Idempotency-Key", "settle:"+i.ID)
		if err := r.decode(&struct{}{}); err != nil {
			return err
		}
		settled[fmt.Sprint(decision["verdict"], " at ", i.Carrier)]++
	}
	w.note("Settled by the operator: %s", cmp.Or(tally(settled), "none"))
	return nil
}

// raiseSpendLimits edits carriers.yaml and restarts the workers.
func (w *warehouse) raiseSpendLimits(ctx context.Context) error {
	for _, c := range w.carriers {
		if c.SpendLimit > 0 {
			c.LimitRaised = time.Now()
		}
	}
	if err := w.writeCarriers(); err != nil {
		return err
	}
	for n, worker := range w.workers {
		worker.Stop(syscall.SIGTERM)
		if err := w.startWorker(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

func (w *warehouse) readCarriers() error {
	var errs []error
	for _, c := range w.carriers {
		errs = append(errs, c.read())
	}
	return errors.Join(errs...)
}

// readOrders adds each order's final intent, timeline and labels to the record.
func (w *warehouse) readOrders(ctx context.Context) error {
	labels, err := w.labels(ctx, "")
	if err != nil {
		return err
	}
	owners := map[string]string{}
	for _, o := range w.day.Orders {
		owners[o.Intent.ID] = o.Caller
	}
	byIntent := map[string][]record.Label{}
	for _, l := range labels {
		download := w.call(ctx, owners[l.IntentID], http.MethodGet, "/v1/labels/"+l.ID+"/document", nil)
		if download.err != nil {
			return download.err
		}
		l.DocumentStatus = download.status
		byIntent[l.IntentID] = append(byIntent[l.IntentID], l)
	}
	for _, o := range w.day.Orders {
		o.Labels = byIntent[o.Intent.ID]
		if err := w.call(ctx, operator, http.MethodGet, "/v1/intents/"+o.Intent.ID+"?callers=all", nil).decode(&o.Intent); err != nil {
			return err
		}
	}
	return nil
}
