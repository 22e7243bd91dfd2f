package evaluate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/report"
)

// ErrNeverRun is returned for a carrier whose settings are not known. Other settings would change its findings.
var ErrNeverRun = errors.New("this carrier has not been reconciled yet: run `reconcile nightly` first")

// Service evaluates on demand, with each carrier's saved settings. It opens a connection per call, and
// adds nothing to the run history, where it would hide a nightly job that has stopped.
type Service struct {
	Config *pgx.ConnConfig
	// RangeRows is the [Request.RangeRows] of every evaluation.
	RangeRows int64
}

// Refresh updates a carrier's findings and invoices after an upload or a decision. It keeps the
// as-of day of the latest run, so later invoices count from the next run.
func (s Service) Refresh(ctx context.Context, name string) error {
	return s.refresh(ctx, name, Settings{}, time.Time{})
}

// RefreshToday is [Service.Refresh] as of the current day, so that a new invoice counts at once. A
// carrier's first evaluation uses the initial settings.
func (s Service) RefreshToday(ctx context.Context, name string, now time.Time, initial Settings) error {
	return s.refresh(ctx, name, initial, now)
}

// refresh also updates the partners, because the account's invoices bill their labels.
func (s Service) refresh(ctx context.Context, name string, initial Settings, now time.Time) error {
	partners, err := s.refreshOne(ctx, name, initial, now)
	for _, partner := range partners {
		if partner != name && err == nil {
			// A partner that cannot be updated now is updated by its next run.
			if _, err = s.refreshOne(ctx, partner, initial, now); errors.Is(err, ErrNeverRun) || errors.Is(err, ErrBusy) {
				err = nil
			}
		}
	}
	return err
}

func (s Service) refreshOne(ctx context.Context, name string, initial Settings, now time.Time) (partners []string, err error) {
	session, err := Open(ctx, s.Config, Keep)
	if err != nil {
		return nil, err
	}
	defer session.Close(ctx)
	// The lock comes first, so that a run in progress cannot change the settings or the day.
	if err := session.lock(ctx, name); err != nil {
		return nil, err
	}
	r, err := session.Saved(ctx, name)
	if err != nil {
		return nil, err
	}
	if r.AsOf == 0 && r.saved == nil {
		r.Settings = initial
	}
	zone, err := time.LoadLocation(r.Timezone)
	if err != nil {
		return nil, err
	}
	if r.AsOf = max(r.AsOf, invoice.DateOf(now, zone)); r.AsOf == 0 {
		return nil, ErrNeverRun
	}
	r.Incremental, r.refresh, r.RangeRows = true, true, s.RangeRows
	outcome, err := session.Evaluate(ctx, r, func(reconcile.Finding) error { return nil })
	return outcome.partners.Billers, err
}

// Saved returns a request with the carrier's saved settings, as of its latest evaluation. A carrier
// that has never been evaluated has the defaults and an AsOf of 0. It returns [ErrNeverRun] if only
// a release that did not save settings has evaluated it.
func (s *Session) Saved(ctx context.Context, name string) (Request, error) {
	saved, found, err := s.savedSettings(ctx, name)
	r := Request{Carrier: name, Settings: saved.Settings}
	if err == nil {
		err = s.db.QueryRow(ctx, `SELECT max(as_of) FROM reconcile_runs WHERE carrier = $1`, name).Scan(record.Date(&r.AsOf))
	}
	switch {
	case err == nil && found:
		r.saved = &saved
	case err == nil && r.AsOf != 0:
		err = ErrNeverRun
	}
	return r, err
}

// Accruals writes the accrual export of the carriers as of a day. It changes nothing.
func (s Service) Accruals(ctx context.Context, w io.Writer, asOf invoice.Date, names ...string) error {
	err := s.writeAccruals(ctx, w, asOf, names, true)
	if errors.Is(err, ledger.ErrNeedsFull) {
		return s.writeAccruals(ctx, w, asOf, names, false)
	}
	return err
}

func (s Service) writeAccruals(ctx context.Context, w io.Writer, asOf invoice.Date, names []string, incremental bool) error {
	session, err := Open(ctx, s.Config, DryRun)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	var accruals report.Accruals
	for _, name := range names {
		r, err := session.Saved(ctx, name)
		if r.AsOf, r.Books, r.Incremental, r.RangeRows = asOf, true, incremental, s.RangeRows; err == nil {
			_, err = session.Evaluate(ctx, r, func(f reconcile.Finding) error {
				accruals.Add(f)
				return nil
			})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return accruals.WriteCSV(w, asOf)
}
