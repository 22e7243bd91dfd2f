package outbox

import (
	"context"

	"github.com/riverqueue/river/rivertype"
)

// FetchJobs lets the dispatcher decide when a worker takes jobs from a River queue, and how many. It calls fetch once,
// with a limit from 1 to room, unless the wait fails or ctx ends first. Calls for one queue must not overlap.
func (o *Outbox) FetchJobs(ctx context.Context, queue string, room int, fetch func(limit int) ([]*rivertype.JobRow, error)) error {
	return o.dispatcher.Fetch(ctx, queue, room, fetch)
}

// Yielding reports whether bulk purchases have recently had to give way to accepting. See [Config.MinBulkRate].
func (o *Outbox) Yielding() bool { return o.dispatcher.Yielding() }

// Dispatch runs one round of the dispatcher: it releases the parked work that the accounts of this
// process's workers allow. It is needed only with Config.ManualDispatch.
func (o *Outbox) Dispatch(ctx context.Context) error {
	_, err := o.dispatcher.Round(ctx)
	return err
}

// CarrierDown reports whether the latest purchases at an account have all failed or it is over its doubt budget, and
// whether a trial purchase is due. It does not read the database, and may be a second out of date.
func (o *Outbox) CarrierDown(name string) (down, trial bool) { return o.dispatcher.Down(name) }
