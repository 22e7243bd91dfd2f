package intent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/fault"
	"waybill/internal/groupcommit"
	"waybill/internal/loop"
	"waybill/internal/tracing"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
)

// Completion says what became of a result. A result that is not Stored is only added to the timeline.
type Completion string

// The completions. Fenced and TooLate are stored in the timeline, so their values must not change.
const (
	Stored    Completion = "stored"
	Fenced    Completion = "lost_lease" // Another attempt has taken the lease over.
	TooLate   Completion = "too_late"   // The intent is final already.
	Dismissed Completion = "dismissed"  // An operator or a search has already dealt with the label.
)

// labelPatience is how long a worker keeps trying to store a label that it has paid for.
const labelPatience = 10 * time.Minute

// Complete stores an attempt's result and ends its lease. It retries until the lease's deadline. With a label, it
// retries for much longer, because the label is paid for and a blind carrier cannot be asked for it again.
// It passes the error of each failed try to failed. If the database refuses the label, r's conclusion becomes a manual review.
func (s *Store) Complete(ctx context.Context, r *Result, deadline time.Time, failed func(error)) (Completion, error) {
	patience := retries{limit: deadline.Sub(s.cfg.Now()), failed: failed}
	if r.Conclusion.Label != nil {
		patience.limit = max(patience.limit, labelPatience)
	}
	_, span := tracing.Start(ctx, "commit result")
	completion, err := s.completeWithin(ctx, r, patience)
	span.Failed(err != nil).End("waybill.state", string(r.Conclusion.State), "waybill.reason", string(r.Conclusion.Reason))
	if r.Conclusion.Label != nil && txn.IsDataError(err) {
		return s.completeUnstorable(ctx, r, patience, err)
	}
	return completion, err
}

// retries says for how long a result is retried, and whom to tell of each failure.
type retries struct {
	limit  time.Duration
	failed func(error)
}

// errFenced makes completeWithin try again while another attempt holds the intent of a label that was bought.
var errFenced = errors.New("another attempt holds the intent")

func (s *Store) completeWithin(ctx context.Context, r *Result, patience retries) (completion Completion, err error) {
	paid := r.Conclusion.Label != nil
	err = retryFor(patience.limit, 5*time.Second).Retry(ctx, func() (err error) {
		if completion, err = s.TryComplete(ctx, *r); err != nil {
			patience.failed(err)
		}
		switch {
		case err == nil && completion == Fenced && paid:
			return errFenced
		case errors.Is(err, groupcommit.ErrClosed), txn.IsDataError(err):
			return loop.Permanent(err)
		case err == nil, paid, errors.Is(err, problem.ErrUnavailable): // A paid label is retried after any other error.
			return err
		default:
			return loop.Permanent(err)
		}
	})
	if errors.Is(err, errFenced) {
		return completion, nil
	}
	return completion, err
}

// TryComplete is one try of [Store.Complete].
func (s *Store) TryComplete(ctx context.Context, r Result) (Completion, error) {
	return s.results.Do(ctx, r)
}

// CompleteBatch is the transaction of [Store.Complete].
func (s *Store) CompleteBatch(ctx context.Context, results []Result) (completions []Completion, err error) {
	runner := s.cfg.Txn.ForBatches()
	runner.Log = nil // See logLabels.
	err = runner.InTx(ctx, "complete", func(ctx context.Context, tx pgx.Tx) (err error) {
		completions, err = s.CompleteIn(ctx, tx, results)
		return err
	})
	s.logLabels(results, completions, err)
	if err != nil {
		return nil, fmt.Errorf("completing %d attempts: %w", len(results), err)
	}
	return completions, nil
}

// logLabels logs whether labels can be stored. A batch that stores no label proves no recovery, because such a batch can commit
// while the table of labels is locked. A data error is not retried, so its attempt logs it with the label.
func (s *Store) logLabels(results []Result, completions []Completion, err error) {
	for i := range results {
		if results[i].Conclusion.Label != nil && (err != nil && !txn.IsDataError(err) || err == nil && completions[i] == Stored) {
			s.cfg.Txn.Log.ReportTask("complete", err)
			return
		}
	}
}

// CompleteIn stores results in tx. The key, the intent, the label, its documents and its events change together,
// and only if the key still has the attempt's token. Any other result is late, and goes to [Store.adopt].
func (s *Store) CompleteIn(ctx context.Context, tx pgx.Tx, results []Result) ([]Completion, error) {
	holders, err := s.endLeases(ctx, tx, results, ownLease)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "complete", "leases_ended"); err != nil {
		return nil, err
	}
	w := writes{intents: make([]Result, 0, len(results)), labels: make([]Result, 0, len(results))} // A result is too large to copy repeatedly.
	var late []*lateResult
	completions := make([]Completion, len(results))
	for i := range results {
		if r, ok := holders[results[i].Lease.Token]; ok {
			completions[i] = Stored
			w.add(r)
		} else {
			late = append(late, &lateResult{Result: &results[i], completion: &completions[i]})
		}
	}
	if err := s.write(ctx, tx, &w); err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "complete", "rows_written"); err != nil {
		return nil, err
	}
	return completions, s.adopt(ctx, tx, late)
}
