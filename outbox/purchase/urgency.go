package purchase

import (
	"github.com/riverqueue/river"

	"waybill/internal/groupcommit"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
)

// spareLingers is how much longer than a call a lease must be for its commits to linger, as a multiple of that wait.
const spareLingers = 10

// isBulk reports whether no caller is waiting for the job's order.
func isBulk(job *river.Job[jobs.BuyLabel]) bool { return job.Priority > int(policy.High) }

// urgency says how long a job's commits may wait for those of other jobs. p is nil before the job has a pass.
// Most of a transaction's cost does not depend on its size, so bulk purchases wait as long as that is harmless.
func (w *Worker) urgency(job *river.Job[jobs.BuyLabel], p *Pass) groupcommit.Urgency {
	switch {
	case !isBulk(job):
		return groupcommit.Immediate
	case p != nil && w.canLinger(job, p):
		return groupcommit.Patient
	default:
		return groupcommit.Paced
	}
}

// canLinger reports whether a job holds nothing scarce: a part of its account's limits, one of the last places in the
// worker, or a short lease.
func (w *Worker) canLinger(job *river.Job[jobs.BuyLabel], p *Pass) bool {
	name := p.Account.Carrier.Name()
	roomy := job.Queue == jobs.SharedQueue && w.cfg.Dispatcher.HasSpareRoom() && w.busy[name].Load() <= int64(p.Account.Share/2)
	longLease := w.cfg.Leases.Of(name)-p.Account.Timeout >= spareLingers*w.cfg.Batch.Linger
	return p.Permit != nil && p.Permit.Uncounted() && roomy && longLease
}
