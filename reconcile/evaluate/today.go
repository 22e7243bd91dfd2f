package evaluate

import (
	"context"
	"time"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// RefreshToday is [Service.Refresh] as of the current day, so that a new invoice counts at once. A
// carrier's first evaluation uses the initial settings. It returns [ErrNeverRun] if earlier runs did
// not save theirs, because other rules would change their findings. It adds nothing to the run
// history, where it would hide a nightly job that has stopped.
func (s Service) RefreshToday(ctx context.Context, name string, now time.Time, initial Settings) error {
	session, err := Open(ctx, s.Config, Keep)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	r := Request{Carrier: name, Incremental: true, Settings: initial}
	var saved *Settings
	err = session.db.QueryRow(ctx, `
		SELECT (SELECT settings FROM reconcile_checkpoints WHERE carrier = $1), max(as_of)
		FROM reconcile_runs WHERE carrier = $1`, name).Scan(&saved, record.Date(&r.AsOf))
	switch {
	case err != nil:
		return err
	case saved != nil:
		r.Settings = *saved
	case r.AsOf != 0:
		return ErrNeverRun
	}
	zone, err := time.LoadLocation(r.Timezone)
	if err != nil {
		return err
	}
	r.AsOf = max(r.AsOf, invoice.DateOf(now, zone))
	_, err = session.Evaluate(ctx, r, func(reconcile.Finding) error { return nil })
	return err
}
