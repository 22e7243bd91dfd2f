package settlement

import (
	"cmp"
	"context"
	"errors"

	"waybill/carrier/catalog"
	"waybill/outbox/problem"
	"waybill/outbox/settle"
	"waybill/storage/audit"
)

// Request asks for the settlement of one order. Its label's service may be a code or a name.
type Request struct {
	settle.Settlement

	// Key, if set, makes a repeat succeed with the first result.
	Key settle.Key
	// Confirm, if set, is asked about a label that has warnings. An error ends the request. If a person has confirmed
	// the warnings, the stored reason says so.
	Confirm func(Proposal) (confirmed bool, err error)
}

// Proposal is a settlement as it would be recorded.
type Proposal struct {
	settle.Settlement

	// Warnings are sentences that say what is implausible about the label. They do not prevent the settlement.
	Warnings []string
}

// Confirmation identifies the proposal, so that a confirmation of its warnings is valid for no other label.
func (p Proposal) Confirmation() string { return digest(p.Settlement, p.Warnings) }

// Review returns what [Settler.Settle] would record, or why the label would be refused. It changes nothing.
func (s Settler) Review(ctx context.Context, wanted settle.Settlement) (Proposal, error) {
	p, refusal, err := s.propose(ctx, wanted)
	return p, cmp.Or(err, s.refuse(ctx, wanted, refusal))
}

// Settle settles one order. A refusal is a [*RefusalError], and changes nothing.
func (s Settler) Settle(ctx context.Context, r Request) (settle.Result, error) {
	// A refusal is left to the settlement itself, which first looks whether the request is a repeat.
	p, _, err := s.propose(ctx, r.Settlement)
	if err != nil {
		return settle.Result{}, err
	}
	if len(p.Warnings) > 0 && r.Confirm != nil {
		yes, err := r.Confirm(p)
		if err != nil {
			return settle.Result{}, err
		}
		if yes {
			p.Why = confirmed(p.Why)
		}
	}
	settled, err := s.Outbox.Settlements.Settle(ctx, r.Key, p.Settlement, p.Warnings)
	return settled, s.refuse(ctx, p.Settlement, err)
}

func (s Settler) propose(ctx context.Context, wanted settle.Settlement) (p Proposal, refusal, err error) {
	p.Settlement = wanted
	if err := audit.CheckReason(p.Why); err != nil || p.Label == nil {
		return p, nil, err
	}
	p.Label = new(*p.Label)
	if p.Label.Service, err = s.serviceCode(ctx, wanted); err != nil {
		return p, nil, err
	}
	previews, failed := s.preview(ctx, p.Settlement)
	if failed != nil {
		// This stops a review but not a settlement, because a database role may be allowed to settle and not to read
		// all that the check compares.
		p.Warnings = []string{"The label could not be checked, because the database did not return the order and similar labels."}
		return p, failed, nil
	}
	p.Warnings = previews[0].Warnings
	return p, previews[0].Refusal, nil
}

// serviceCode returns the code of the label's service. If the account's configuration is missing, it recognises a name
// only if the order has that service.
func (s Settler) serviceCode(ctx context.Context, wanted settle.Settlement) (string, error) {
	service := wanted.Label.Service
	intent, err := s.Outbox.AnyIntent(ctx, wanted.IntentID)
	if s.Carriers != nil {
		if err != nil && !errors.Is(err, problem.ErrNotFound) { // The settlement reports that, after it has looked at its key.
			return "", err
		}
		service = s.Carriers.ServiceCode(cmp.Or(wanted.Carrier, intent.Carrier), service)
	}
	if code, named := catalog.NamedServiceCode(service); named {
		if stored, err := s.Outbox.StoredOrder(ctx, intent.CallerID, intent.ID); err == nil && stored.Shipment.Service == code {
			return code, nil
		}
	}
	return service, nil
}
