package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"go.uber.org/zap"

	"waybill/app/apicore"
	"waybill/outbox/problem"
	"waybill/reconcile/evaluate"
)

// An evaluation uses a database connection of its own. That of a month may read all history.
const (
	maxEvaluations    = 1
	evaluationTimeout = 15 * time.Minute
	retryEvaluation   = 10 * time.Second
)

// evaluate runs work that evaluates invoices, with more time than other requests get. It refuses the request
// while the process is busy with another evaluation, and is cancelled when the process stops.
func (a *api) evaluate(ctx context.Context, w http.ResponseWriter, run func(context.Context) error) error {
	if !a.evaluations.Take() {
		return problem.Refuse(problem.Overloaded,
			"Another request is evaluating a month, a credit or a dispute. Retry the request later.").After(retryEvaluation)
	}
	defer a.evaluations.Leave()
	if err := http.NewResponseController(w).SetWriteDeadline(a.core.Now().Add(evaluationTimeout + apicore.ResponseTimeout)); err != nil {
		return fmt.Errorf("extending the response's deadline: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, evaluationTimeout)
	defer cancel()
	defer context.AfterFunc(a.core.Stopping, cancel)()
	err := run(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return problem.Refuse(problem.Unavailable, fmt.Sprintf("The evaluation took more than %.0f minutes. "+
			"Use `waybill reconcile`, which has no time limit.", evaluationTimeout.Minutes())).After(retryEvaluation).Because(err)
	}
	if errors.Is(err, evaluate.ErrBusy) {
		return problem.Refuse(problem.Overloaded, "The account is being reconciled. Retry the request later.").After(retryEvaluation)
	}
	return financeError(err)
}

// evaluateChange is [api.evaluate] for work that stores its result. The work continues if the client disconnects.
// Otherwise it could never finish behind a proxy with a short timeout.
func (a *api) evaluateChange(w http.ResponseWriter, r *request, run func(context.Context) error) error {
	return a.evaluate(context.WithoutCancel(r.Context()), w, run)
}

// amountsUpdated reports whether the evaluation after a saved change succeeded, and logs the cause if it did not. A repeat
// of the request evaluates again.
func (a *api) amountsUpdated(w http.ResponseWriter, r *request, stale error) bool {
	if stale != nil {
		setRetryAfter(w.Header(), retryEvaluation)
		a.core.Logger.Warn("amounts are out of date until the next reconciliation run", zap.String("request_id", r.id), zap.Error(stale))
	}
	return stale == nil
}
