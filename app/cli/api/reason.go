package api

import (
	"context"
	"fmt"

	"waybill/carrier"
	"waybill/internal/command"
	"waybill/storage/audit"
)

// reason returns the flag --why as it will be stored. The other interfaces refuse a long reason, but scripts rely on
// the commands accepting one, so it is shortened with a warning.
func reason(p *command.Process, why string) string {
	if len(why) <= audit.MaxReason {
		return why
	}
	fmt.Fprintf(p.Stderr, "Warning: A reason has at most %d bytes, so the rest of --why is not stored.\n", audit.MaxReason)
	return carrier.Sanitise(why)
}

// attributed applies the optional flags --actor and --why.
func attributed(p *command.Process, by audit.Flags) context.Context {
	by.Why = reason(p, by.Why)
	return by.Context(p.Ctx)
}
