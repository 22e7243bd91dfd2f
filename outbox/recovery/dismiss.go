package recovery

import (
	"context"
	"errors"

	"waybill/carrier"
	"waybill/storage/audit"
	"waybill/storage/lineage"
)

// Question returns why the database may be a copy or may have lost commits, or "". It changes nothing.
func (st Store) Question(ctx context.Context) (string, error) { return lineage.Question(ctx, st.DB) }

// Dismiss releases held purchases without a recovery. It is for a planned switchover or
// upgrade in which nothing was lost, and is recorded in the audit log.
func (st Store) Dismiss(ctx context.Context, actor, why string) error {
	if actor == "" || why == "" {
		return errors.New("a dismissal requires an actor and a reason")
	}
	_, err := st.DB.Exec(ctx, `
		WITH acknowledged AS (`+lineage.Acknowledge+`)
		`+audit.Insert+`VALUES ($1, $2, 'database', $3)`, carrier.Sanitise(actor), audit.DismissRecovery, carrier.Sanitise(why))
	return err
}
