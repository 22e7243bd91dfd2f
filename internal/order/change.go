package order

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"waybill/internal/contract/problem"
	"waybill/internal/operations/audit"
	"waybill/outbox"
)

// Cancel withdraws an order. A caller's cancellation of a purchased order voids its label, unless that is scanned. An operator,
// whose scope is all callers, gets [outbox.ErrRevised] instead, because [Service.StopParcel] has other consequences.
func (s *Service) Cancel(ctx context.Context, scope outbox.Scope, id uuid.UUID, actor string) (outbox.Intent, error) {
	if scope.All {
		intent, err := s.Outbox.AnyIntent(ctx, id)
		if err != nil || intent.State == outbox.Purchased || intent.FinishedAt != nil && intent.CancelRequested {
			return intent, cmp.Or(err, outbox.ErrRevised)
		}
		scope.CallerID = intent.CallerID
	}
	return s.Outbox.Cancel(ctx, scope.CallerID, id, actor)
}

// StopParcel is an operator's cancellation of a purchased order. It also stops the labels that this one has replaced, whatever the
// carrier responds to the void. It returns [outbox.ErrRevised] if the order is already cancelled, or if a later version would still ship.
func (s *Service) StopParcel(ctx context.Context, id uuid.UUID, actor string) (outbox.Intent, error) {
	intent, err := s.Outbox.AnyIntent(ctx, id)
	if err != nil || intent.State != outbox.Purchased {
		return intent, cmp.Or(err, outbox.ErrRevised)
	}
	label, err := s.Outbox.AnyLabel(ctx, intent.LabelID)
	if err != nil || !label.Standing.CanStopParcel() {
		return intent, cmp.Or(err, outbox.ErrRevised)
	}
	return s.Outbox.Cancel(audit.AsOperator(ctx), intent.CallerID, id, actor)
}

// Revise edits, holds or voids a label in the scope.
func (s *Service) Revise(ctx context.Context, scope outbox.Scope, id uuid.UUID, change outbox.Change, when outbox.Condition) (outbox.Label, error) {
	if scope.All {
		label, err := s.Outbox.AnyLabel(ctx, id)
		// The outbox accepts a repeated change at any revision. An operator must see that somebody else has made it.
		if err != nil || when != nil && !slices.Contains(when, label.Revision) {
			return label, cmp.Or(err, outbox.ErrRevised)
		}
		ctx, scope.CallerID = audit.AsOperator(ctx), label.CallerID
	}
	return s.Outbox.Revise(ctx, scope.CallerID, id, change, when)
}

// VoidUnused requests the void of each label that is neither on hold nor scanned.
func (s *Service) VoidUnused(ctx context.Context, scope outbox.Scope, ids []uuid.UUID) ([]outbox.VoidResult, error) {
	if len(ids) == 0 || len(ids) > outbox.MaxVoidLabelIDs {
		return nil, problem.Refuse(problem.InvalidRequest, fmt.Sprintf("Select 1 to %d labels.", outbox.MaxVoidLabelIDs))
	}
	return s.Outbox.VoidLabels(ctx, scope, ids)
}

// Erase removes an order's personal data, and returns the number of its intents. It is safe to repeat.
func (s *Service) Erase(ctx context.Context, shop, orderID, actor, why string) (int, error) {
	if err := audit.CheckReason(why); err != nil {
		return 0, err
	}
	return s.Outbox.EraseOrder(ctx, shop, orderID, actor, why)
}

// Manifests returns the operations on manifests.
func (s *Service) Manifests() *outbox.Manifests { return s.Outbox.Manifests(s.Carriers) }

// Recovery is the operations that follow a restore of the database. The outbox checks and audits each.
type Recovery interface {
	BeginRecovery(ctx context.Context, r outbox.Recovery) error
	DeclareRepeated(ctx context.Context, d outbox.Repeated) error
	EndRecovery(ctx context.Context, actor, why string) (waiting int, err error)
	DismissLostCommits(ctx context.Context, actor, why string) error
	RecoveryStatus(ctx context.Context) (outbox.RecoveryStatus, error)
	LineageQuestion(ctx context.Context) (string, error)
}

// Recovery returns the operations that follow a restore.
func (s *Service) Recovery() Recovery { return s.Outbox }
