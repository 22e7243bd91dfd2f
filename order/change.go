package order

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"uuid"

	"waybill/outbox/machine"
	"waybill/outbox/maintenance"
	"waybill/outbox/manifest"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/tracking"
	"waybill/storage/audit"
)

// Cancel withdraws an order. A caller's cancellation of a purchased order voids its label, unless that is scanned. An operator,
// whose scope is all callers, gets [revise.ErrRevised] instead, because [Service.StopParcel] has other consequences.
func (s *Service) Cancel(ctx context.Context, scope query.Scope, id uuid.UUID, actor string) (query.Intent, error) {
	if scope.All {
		intent, err := s.Outbox.AnyIntent(ctx, id)
		if err != nil || intent.State == machine.Purchased || intent.FinishedAt != nil && intent.CancelRequested {
			return intent, cmp.Or(err, revise.ErrRevised)
		}
		scope.CallerID = intent.CallerID
	}
	return s.Outbox.Cancel(ctx, scope.CallerID, id, actor)
}

// StopParcel is an operator's cancellation of a purchased order. It also stops the labels that this one has replaced, whatever the
// carrier responds to the void. It returns [revise.ErrRevised] if the order is already cancelled, or if a later version would still ship.
func (s *Service) StopParcel(ctx context.Context, id uuid.UUID, actor string) (query.Intent, error) {
	intent, err := s.Outbox.AnyIntent(ctx, id)
	if err != nil || intent.State != machine.Purchased {
		return intent, cmp.Or(err, revise.ErrRevised)
	}
	label, err := s.Outbox.AnyLabel(ctx, intent.LabelID)
	if err != nil || !label.Standing.CanStopParcel() {
		return intent, cmp.Or(err, revise.ErrRevised)
	}
	return s.Outbox.Cancel(audit.AsOperator(ctx), intent.CallerID, id, actor)
}

// Revise edits, holds or voids a label in the scope.
func (s *Service) Revise(ctx context.Context, scope query.Scope, id uuid.UUID, change revise.Change, when revise.Condition) (query.Label, error) {
	if scope.All {
		label, err := s.Outbox.AnyLabel(ctx, id)
		// The outbox accepts a repeated change at any revision. An operator must see that somebody else has made it.
		if err != nil || when != nil && !slices.Contains(when, label.Revision) {
			return label, cmp.Or(err, revise.ErrRevised)
		}
		ctx, scope.CallerID = audit.AsOperator(ctx), label.CallerID
	}
	return s.Outbox.Revisions.Revise(ctx, scope.CallerID, id, change, when)
}

// VoidUnused requests the void of each label that is neither on hold nor scanned.
func (s *Service) VoidUnused(ctx context.Context, scope query.Scope, ids []uuid.UUID) ([]tracking.VoidResult, error) {
	if len(ids) == 0 || len(ids) > tracking.MaxVoids {
		return nil, problem.Refuse(problem.InvalidRequest, fmt.Sprintf("Select 1 to %d labels.", tracking.MaxVoids))
	}
	return s.Outbox.Unused.Void(ctx, scope, ids)
}

// Erase removes an order's personal data. It is safe to repeat.
func (s *Service) Erase(ctx context.Context, shop, orderID, actor, why string) (maintenance.Erasure, error) {
	if err := audit.CheckReason(why); err != nil {
		return maintenance.Erasure{}, err
	}
	return s.Outbox.Maintenance.EraseOrder(ctx, shop, orderID, actor, why)
}

// Manifests returns the operations on manifests.
func (s *Service) Manifests() *manifest.Service { return s.Outbox.Manifests(s.Carriers) }
