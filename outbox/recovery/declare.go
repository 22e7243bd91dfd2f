package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/carrier"
	"waybill/storage/audit"
)

// ErrUnknownCaller means that a declaration names a caller that does not exist.
var ErrUnknownCaller = errors.New(`no caller has this name: "waybill keys list" shows the callers`)

// Repeated declares that callers have repeated all of their lost orders.
type Repeated struct {
	// Exactly one of CallerID and AllCallers must be set, so that an empty name cannot stand for every caller.
	CallerID   string
	AllCallers bool

	Actor, Why string
}

// DeclareRepeated records that one caller, or all, have repeated their lost orders. The orders that they send from now on
// count as new, while the recovery stays open. Orders that were accepted earlier stay protected. So do those whose label a
// lookup has found, and those whose FirstSentAt is before the recovery began.
//
// The declaration applies to the open recovery, and to the earlier ones that end with it. A later restore begins without
// declarations. Repeating a declaration changes nothing.
func (st Store) DeclareRepeated(ctx context.Context, d Repeated) error {
	switch {
	case d.Actor == "" || d.Why == "":
		return errors.New("a declaration requires an actor and a reason")
	case d.AllCallers == (d.CallerID != ""):
		return errors.New("a declaration must name either one caller or all callers")
	}
	detail := "caller " + d.CallerID
	if d.AllCallers {
		detail = "all callers"
	}
	err := pgx.BeginFunc(ctx, st.DB, func(tx pgx.Tx) error {
		var open, added bool
		err := tx.QueryRow(ctx, `
			WITH added AS (
				INSERT INTO recovery_declarations (recovery_id, caller_id, declared_at, declared_by)
				SELECT recovery_id, nullif($1, ''), clock_timestamp(), $2 FROM recoveries WHERE ended_at IS NULL OR ended_at = 'infinity'
				ORDER BY recovery_id
				ON CONFLICT DO NOTHING
				RETURNING 1
			)
			SELECT `+OpenSQL+`, EXISTS (SELECT FROM added)`, carrier.Sanitise(d.CallerID), carrier.Sanitise(d.Actor)).Scan(&open, &added)
		refused, _ := errors.AsType[*pgconn.PgError](err)
		switch {
		case refused != nil && refused.ConstraintName == "recovery_declarations_caller":
			return ErrUnknownCaller
		case err != nil:
			return err
		case !open:
			return ErrNone
		case !added:
			return nil
		}
		return audit.Record(audit.WithReason(audit.WithActor(ctx, d.Actor), d.Why), tx, audit.DeclareRepeated, "database", detail)
	})
	if err != nil {
		return fmt.Errorf("declaring that repeating has finished for %s: %w", detail, err)
	}
	return nil
}
