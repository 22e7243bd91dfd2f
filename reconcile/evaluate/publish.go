package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// OpenReport starts the request's report in a folder.
func (r Request) OpenReport(dir string) (*report.Report, error) {
	rules, err := r.matching()
	if err != nil {
		return nil, err
	}
	return report.Open(dir, report.Parameters{
		Carrier: r.Carrier, AsOf: r.AsOf, Since: r.Since, Zone: rules.Zone, GraceDays: rules.GraceDays, KeyTTL: r.KeyTTL.String(),
	})
}

// ExitFailed is the exit status of a run that did not finish.
const ExitFailed = 4

// Publish evaluates, writes the report and adds the run to the history.
func (s *Session) Publish(ctx context.Context, r Request, out *report.Report) (Outcome, error) {
	outcome, err := s.Evaluate(ctx, r, out.Find)
	if err == nil {
		err = out.Publish(outcome.Run)
	}
	if s.mode != Keep || outcome.LookBack {
		return outcome, err
	}
	run := store.Run{Carrier: r.Carrier, AsOf: r.AsOf, ExitStatus: out.Result().ExitStatus(), Files: len(r.Files), ToReview: out.ToReview()}
	if err != nil {
		run.ExitStatus, run.Error = ExitFailed, err.Error()
	}
	return outcome, cmp.Or(err, s.LogRun(ctx, run))
}

// ErrNeverRun is returned for a carrier whose rules are not known, because it has not been reconciled yet.
var ErrNeverRun = errors.New("this carrier has not been reconciled yet: run `reconcile nightly` first")

// Service evaluates on demand, with the settings of each carrier's latest run. It opens a
// connection per call.
type Service struct{ Config *pgx.ConnConfig }

// Refresh updates a carrier's findings and invoices after an upload or a decision. It keeps the
// as-of day of the latest run, so later invoices count from the next run.
func (s Service) Refresh(ctx context.Context, name string) error {
	return s.evaluate(ctx, Keep, Request{Carrier: name, Incremental: true}, func(reconcile.Finding) error { return nil })
}

// Accruals writes the accrual export of the carriers as of a day. It changes nothing.
func (s Service) Accruals(ctx context.Context, w io.Writer, asOf invoice.Date, names ...string) error {
	var accruals report.Accruals
	for _, name := range names {
		err := s.evaluate(ctx, DryRun, Request{Carrier: name, AsOf: asOf}, func(f reconcile.Finding) error {
			accruals.Add(f)
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return accruals.WriteCSV(w, asOf)
}

func (s Service) evaluate(ctx context.Context, mode Mode, r Request, emit func(reconcile.Finding) error) error {
	session, err := Open(ctx, s.Config, mode)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	err = session.db.QueryRow(ctx, `
		SELECT settings, coalesce($2, (SELECT max(as_of) FROM reconcile_runs WHERE carrier = $1))
		FROM reconcile_checkpoints WHERE carrier = $1`, r.Carrier, record.Day(r.AsOf)).Scan(&r.Settings, record.Date(&r.AsOf))
	if errors.Is(err, pgx.ErrNoRows) {
		return ErrNeverRun
	}
	if err == nil {
		_, err = session.Evaluate(ctx, r, emit)
	}
	return err
}
