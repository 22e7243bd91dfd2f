package accountstate

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
)

// Availability says whether an account sells. The APIs, the command line and the console all derive it from here.
type Availability struct {
	// Carrier is the account's id: its name in the configuration, unless it has been renamed.
	Carrier string
	State   State

	// Health is the state of the account's circuit breaker. It is zero while the account is healthy.
	Health policy.Health
}

// availabilitySQL reads an Availability from [accountRows]. An account stays down while a trial is due or in flight, because
// a caller that chooses an account by its health would otherwise return for each trial.
const availabilitySQL = `a.carrier, ` + StateSQL + ` AS state,
	coalesce(d.memory -> 'health', '{}') || CASE WHEN d.down THEN '{"state": "down"}'::jsonb ELSE '{}' END AS health`

// accountRows joins each row a of carrier_accounts with its row d of dispatch_accounts.
var accountRows = `FROM carrier_accounts AS a LEFT JOIN LATERAL (SELECT * ` + DispatchRow("a.carrier") + `) AS d ON true`

// HealthState returns "healthy", "down", "recovering" or "service_refused".
func (a Availability) HealthState() string { return string(cmp.Or(a.Health.State, policy.Healthy)) }

// Down reports whether purchases are stopped because they keep failing, or the account is over its doubt budget.
func (a Availability) Down() bool { return a.Health.State == policy.Down }

// ServiceRefused reports whether the carrier refuses the account for some services, which the health's cause names.
func (a Availability) ServiceRefused() bool { return a.Health.State == policy.ServiceRefused }

// Availabilities is [Store.List] without the operator's details, which cost more to read.
func (s Store) Availabilities(ctx context.Context) ([]Availability, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `SELECT `+availabilitySQL+` `+accountRows)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByName[Availability])
	return all, txn.ReadError("list of accounts", err)
}
