package evaluate

import (
	"cmp"
	"context"
	"strings"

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

// SharingNote says where to find the account's other invoices, or is empty.
func (o Outcome) SharingNote() string {
	if len(o.SharedWith) == 0 {
		return ""
	}
	return "Shared invoices and their findings are listed under " + strings.Join(o.SharedWith, ", ") + "."
}

// ExitFailed is the exit status of a run that did not finish.
const ExitFailed = 4

// Publish evaluates, writes the report and adds the run to the history.
func (s *Session) Publish(ctx context.Context, r Request, out *report.Report) (Outcome, error) {
	r.OnBalance = out.Balance
	outcome, err := s.Evaluate(ctx, r, out.Find)
	if err == nil {
		outcome.Caveats, err = s.caveatFacts(ctx, r, outcome)
	}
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
	return outcome, cmp.Or(err, s.LogRun(ctx, run, out.Page(), out.Files()))
}
