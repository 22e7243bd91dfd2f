// Package settlement settles orders that are in doubt, for every interface. [Settler.Settle] settles one order, and
// plans settle many.
//
// A [Plan] says what each order would become, and changes nothing. The operator approves its entries. To apply
// them, the plan is made again, and only the entries that are still the same are settled, each in its own
// transaction. Nothing is stored between the two steps.
package settlement

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"uuid"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/order/records"
	"waybill/outbox"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

const (
	// MaxOrders limits the settlements of one plan, so that a person can read it and it is applied within seconds.
	MaxOrders = 1000

	// MaxWhy limits the operator's reason in bytes. It leaves room for the file's id and row in the timeline.
	MaxWhy = 200
)

// Settler settles orders. Plans need every field. One order needs only Outbox, and is checked better with Carriers.
type Settler struct {
	Outbox   *outbox.Outbox
	Records  records.Store
	Carriers *catalog.Catalog
}

// InputError is a mistake in what the operator asked for. Its text is written for the operator.
type InputError string

// Error returns the text.
func (e InputError) Error() string { return string(e) }

func invalid(format string, args ...any) error { return InputError(fmt.Sprintf(format, args...)) }

// preview checks settlements against the database and for plausibility. It changes nothing.
func (s Settler) preview(ctx context.Context, all ...settle.Settlement) ([]settle.Preview, error) {
	if s.Carriers == nil {
		return s.Outbox.Settlements.Preview(ctx, all, nil)
	}
	return s.Outbox.Settlements.Preview(ctx, all, func(account string) string { return s.Carriers.Limits(account).Currency })
}

// Account returns the configured account that has the name or id.
func (s Settler) Account(name string) (catalog.Identity, error) {
	for _, account := range s.Carriers.Identities() {
		if account.ID = s.Carriers.ID(account.Name); account.ID == s.Carriers.ID(name) {
			return account, nil
		}
	}
	return catalog.Identity{}, invalid("there is no account %q: choose one of %s", name, strings.Join(s.Carriers.Names(), ", "))
}

// LabelNamer is a carrier whose label id follows from the tracking number.
type LabelNamer interface {
	LabelID(s carrier.Shipment, trackingNo string) string
}

// LabelNamer returns nil for an account at any other carrier.
func (s Settler) LabelNamer(account string) LabelNamer {
	adapter, _ := s.Carriers.Carrier(account)
	namer, _ := adapter.(LabelNamer)
	return namer
}

// order is everything that a plan needs to know about an intent.
type order struct {
	query.Intent
	records.Request
	timeline []query.TimelineEntry
	evidence Evidence
}

// load reads the intent first, so that the evidence is at least as new as the attempts that a settlement is bound to.
func (s Settler) load(ctx context.Context, id uuid.UUID) (o order, err error) {
	if o.Intent, err = s.Outbox.AnyIntent(ctx, id); errors.Is(err, problem.ErrNotFound) {
		return o, invalid("there is no intent %s", id)
	} else if err != nil || o.State != machine.InDoubt {
		return o, err
	}
	var requestErr, timelineErr error
	o.Request, requestErr = s.Records.Request(ctx, id)
	o.timeline, timelineErr = s.Outbox.Timeline(ctx, o.CallerID, id)
	findings, err := s.Records.Findings(ctx, id)
	o.evidence = NewEvidence(o.timeline, findings)
	return o, cmp.Or(requestErr, timelineErr, err)
}
