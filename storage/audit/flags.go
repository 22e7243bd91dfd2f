package audit

import (
	"context"

	"waybill/internal/osuser"
)

// Flags let the user of a command say who is acting and why. Both are optional.
type Flags struct {
	Actor string `placeholder:"NAME" help:"Your name, for the audit log. Default: your user name."`
	Why   string `placeholder:"TEXT" help:"The reason, for the audit log."`
}

// Context attributes changes to the given actor, or else to the operating system's user.
func (f Flags) Context(ctx context.Context) context.Context {
	ctx = WithReason(WithActor(ctx, f.Actor), f.Why)
	return WithDefaultActor(ctx, osuser.Current().Name)
}
