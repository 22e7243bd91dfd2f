package outbox

import (
	"context"

	"waybill/internal/operations/audit"
)

// WithActor names who is acting, and why, for the audit log. It applies to the voids, cancellations,
// webhook redeliveries and invoice imports made under the returned context. The reason may be empty.
//
// Without it, a void names the caller, a cancellation its actor, and the others the database role.
func WithActor(ctx context.Context, actor, reason string) context.Context {
	return audit.WithReason(audit.WithActor(ctx, actor), reason)
}
