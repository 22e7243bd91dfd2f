package outbox

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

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

// otherAccountWait postpones a job until the configuration names the label's account again.
const otherAccountWait = time.Minute

func (o *Outbox) labelJobs(name, idField string, accounts map[string]Account) labeljob.Config {
	logger := o.cfg.Logger.Named(name)
	admit := func(ctx context.Context, id uuid.UUID, carrierName, soldTo string) (context.Context, labeljob.Permit, error) {
		a, known := accounts[carrierName]
		if !known {
			return ctx, labeljob.Permit{}, river.JobSnooze(unknownCarrierWait)
		}
		if soldTo != a.Carrier.Account() {
			logger.Warn("label was sold to another account than the configured one; its job is postponed",
				zap.Stringer(idField, id), zap.String("carrier", carrierName))
			return ctx, labeljob.Permit{}, river.JobSnooze(otherAccountWait)
		}
		ctx, done, err := o.admitRequest(ctx, a)
		return ctx, labeljob.Permit{Carrier: a.Carrier, Timeout: a.Timeout, Release: done, Observe: o.tracker(a).ObserveError}, err
	}
	return labeljob.Config{Admit: admit, Logger: logger, Now: o.cfg.Now}
}
