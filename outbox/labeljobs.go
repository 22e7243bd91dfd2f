package outbox

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/void"
)

// The workers of the jobs on purchased labels. Any number may run at once.
type (
	// Voider works the jobs that void labels.
	Voider = void.Voider
	// Fetcher works the jobs that fetch documents.
	Fetcher = fetch.Fetcher
)

// The states of a label's void.
const (
	VoidNone      = void.None
	VoidRequested = void.Requested
	VoidVoided    = void.Voided
	VoidRefused   = void.Refused
	VoidInDoubt   = void.InDoubt
)

// NewVoider returns a Voider for the named accounts. Jobs of other carriers wait.
func (o *Outbox) NewVoider(accounts map[string]Account) *Voider {
	return void.NewVoider(o.txn, o.river, o.labelJobs("voider", "label_id", accounts))
}

// NewFetcher returns a Fetcher for the named accounts. Jobs of other carriers wait.
func (o *Outbox) NewFetcher(accounts map[string]Account) *Fetcher {
	return fetch.NewFetcher(o.documents, o.labelJobs("fetcher", "label_id", accounts))
}

const (
	// otherAccountWait postpones a job until the configuration names the label's account again.
	otherAccountWait = time.Minute

	// inertWait postpones a job while the database's lineage is in question.
	inertWait = 2 * time.Second
)

func (o *Outbox) labelJobs(name, idField string, accounts map[string]Account) labeljob.Config {
	logger := o.cfg.Logger.Named(name)
	o.serve(accounts)
	admit := func(ctx context.Context, r labeljob.Request) (context.Context, labeljob.Permit, error) {
		if o.Inert() {
			return ctx, labeljob.Permit{}, river.JobSnooze(inertWait)
		}
		a, known := accounts[r.Carrier]
		if !known {
			return ctx, labeljob.Permit{}, postpone(r, unknownCarrierWait)
		}
		if r.Account != a.Carrier.Account() {
			logger.Warn("label was sold to another account than the configured one; its job is postponed",
				zap.Stringer(idField, r.ID), zap.String("carrier", r.Carrier))
			return ctx, labeljob.Permit{}, postpone(r, otherAccountWait)
		}
		return o.admitRequest(ctx, a, r)
	}
	return labeljob.Config{Admit: admit, Logger: logger, Now: o.cfg.Now}
}

// postpone is the result of a job that can go after a wait, unless that exceeds its patience.
func postpone(r labeljob.Request, wait time.Duration) error {
	if wait > r.Patience {
		return labeljob.ErrBusy
	}
	return river.JobSnooze(wait)
}

// admitRequest asks the dispatcher for a request that buys nothing.
func (o *Outbox) admitRequest(ctx context.Context, a Account, r labeljob.Request) (context.Context, labeljob.Permit, error) {
	ticket := dispatch.Ticket{
		Key:   dispatch.Key{Kind: r.Kind, ID: r.ID},
		Work:  policy.Work{Need: policy.Request, Class: r.Class, Caller: r.Caller, Since: r.Since},
		JobID: r.Job.ID, Retries: max(0, labeljob.Attempt(r.Job, r.Resumed)-1), Holder: uuid.New(),
	}
	permit, err := o.dispatcher.Admit(ctx, o.dispatchAccount(a), ticket, r.Patience)
	switch {
	case err != nil:
		return ctx, labeljob.Permit{}, err
	case permit == nil && r.Patience > 0:
		return ctx, labeljob.Permit{}, dispatch.Parked
	case permit == nil:
		return ctx, labeljob.Permit{}, labeljob.ErrBusy
	}
	limited, err := permit.Reserve(ctx, a.Timeout/4)
	if err != nil {
		return ctx, labeljob.Permit{}, postpone(r, time.Second)
	}
	leave, wait := a.enterGate()
	if leave == nil {
		return ctx, labeljob.Permit{}, postpone(r, wait)
	}
	return limited, labeljob.Permit{Carrier: a.Carrier, Timeout: a.Timeout, Release: func() { leave("") }, Observe: permit.ObserveError}, nil
}
