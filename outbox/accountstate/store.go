// Package accountstate keeps the state of carrier accounts that all workers share: faults, pauses
// and the day's spend.
package accountstate

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
	"waybill/storage/audit"
)

// State is the state of an account. Every state but Active holds purchases.
type State string

// The states.
const (
	Active         State = "active"
	Throttled      State = State(carrier.Throttled)
	OutOfFunds     State = State(carrier.OutOfFunds)
	BadCredentials State = State(carrier.BadCredentials)
	Paused         State = "paused"
	SpendLimit     State = "spend_limit"
)

// States lists all states.
var States = []State{Active, Throttled, OutOfFunds, BadCredentials, Paused, SpendLimit}

// StateSQL computes the State of a row a of carrier_accounts.
const StateSQL = `CASE
	WHEN a.paused_by IS NOT NULL THEN 'paused'
	WHEN a.daily_limit_cents > 0 AND ` + ChargedSQL + ` >= a.daily_limit_cents THEN 'spend_limit'
	WHEN a.fault IS NOT NULL THEN a.fault
	WHEN a.throttled_until > now() THEN 'throttled'
	ELSE 'active'
END`

// HoldSQL is the State that holds an intent i at an account a, or NULL. A fault that only another order has met holds nothing.
const HoldSQL = `nullif(nullif(` + StateSQL + `, 'active'), CASE WHEN a.fault_intent_id <> i.intent_id THEN a.fault END)`

// DispatchRow is the [bykey.Newest] row of an account in dispatch_accounts.
func DispatchRow(account string) string { return bykey.Newest("dispatch_accounts", "carrier", account) }

// SystemActor is the actor of an automatic pause.
const SystemActor = "waybill"

// Status describes an account.
type Status struct {
	Availability

	// CarrierCode is the carrier's error code for the current fault.
	CarrierCode string

	// PausedBy and PauseReason are set while the account is paused.
	PausedBy, PauseReason string

	// Since is the time of the pause or the latest fault.
	Since          *time.Time
	ThrottledUntil *time.Time

	// SpentTodayCents counts towards the limit. After labels in several currencies, it is the largest of
	// their totals; see [Store.SpendToday]. DailyLimitCents is 0 if there is no limit.
	SpentTodayCents, DailyLimitCents int64

	// ReservedCents is the estimated price of the calls in flight and in doubt and of the day's unpriced labels, if there is a limit.
	ReservedCents int64

	// LimitTimeZone is the IANA zone whose midnight begins the account's day.
	LimitTimeZone string
}

// Store is the operator's view of the accounts.
type Store struct{ DB *pgxpool.Pool }

// Register adds an account or updates its daily spend limit. It keeps the account's state.
func (s Store) Register(ctx context.Context, name string, dailyLimitCents int64) error {
	_, err := s.exec(ctx, `
		INSERT INTO carrier_accounts (carrier, daily_limit_cents) VALUES ($1, $2)
		ON CONFLICT (carrier) DO UPDATE SET daily_limit_cents = $2`, name, dailyLimitCents)
	return err
}

// SetLimitTimeZone sets the IANA zone whose midnight resets a registered account's daily spend limit.
// It fails if the database does not know the zone.
func (s Store) SetLimitTimeZone(ctx context.Context, name, zone string) error {
	_, err := s.exec(ctx, `
		UPDATE carrier_accounts SET limit_time_zone = $2
		WHERE carrier = $1 AND date_trunc('day', now(), $2) IS NOT NULL`, name, zone)
	return err
}

// List returns the accounts that a worker has registered or an operator has paused, by name.
func (s Store) List(ctx context.Context) ([]Status, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `
		SELECT
			`+availabilitySQL+`, a.fault_code AS carrier_code, coalesce(a.paused_by, '') AS paused_by, a.pause_reason,
			coalesce(a.paused_at, a.fault_at) AS since, CASE WHEN a.throttled_until > now() THEN a.throttled_until END AS throttled_until,
			`+largestSpendSQL+` AS spent_today_cents, a.daily_limit_cents, a.limit_time_zone,
			least(`+unpricedSQL+` + `+doubtSQL+` + `+InFlightSQL+`, a.daily_limit_cents) AS reserved_cents
		`+accountRows+`
		ORDER BY a.carrier`)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByName[Status])
	return all, txn.ReadError("list of accounts", err)
}

// Spend is an account's charges, with one total for each currency. A settlement may record a label in
// another currency than the account's.
type Spend []carrier.Money

// Split returns the total in one currency, and the totals in the others.
func (s Spend) Split(currency string) (cents int64, others Spend) {
	for _, total := range s {
		if total.Currency == currency {
			cents = total.Cents
		} else {
			others = append(others, total)
		}
	}
	return cents, others
}

// SpendToday returns the charges since each account's midnight, by account id.
func (s Store) SpendToday(ctx context.Context) (map[string]Spend, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `
		SELECT a.carrier, t.currency, t.cents FROM carrier_accounts AS a, LATERAL `+spentByCurrencySQL+` AS t
		WHERE t.cents > 0
		ORDER BY t.currency`)
	all := make(map[string]Spend)
	var id string
	var total carrier.Money
	_, err := pgx.ForEachRow(rows, []any{&id, &total.Currency, &total.Cents}, func() error {
		all[id] = append(all[id], total)
		return nil
	})
	return all, txn.ReadError("spend of accounts", err)
}

// Pause holds an account's purchases until it is resumed. Lookups, documents and voids continue.
// Pausing a paused account changes nothing. The caller must check that the name is configured.
func (s Store) Pause(ctx context.Context, name, actor, reason string) error {
	return s.audited(ctx, audit.PauseAccount, name, actor, reason, `
		INSERT INTO carrier_accounts AS a (carrier, paused_by, pause_reason, paused_at) VALUES ($1, $2, $3, now())
		ON CONFLICT (carrier) DO UPDATE SET paused_by = $2, pause_reason = $3, paused_at = now()
		WHERE a.paused_by IS NULL`)
}

// Resume clears an account's pause, fault and throttling. Unless it is healthy, it also gets a new doubt budget and
// sends a trial purchase at once. Resume does not lift the daily spend limit.
func (s Store) Resume(ctx context.Context, name, actor, reason string) error {
	return s.audited(ctx, audit.ResumeAccount, name, actor, reason, `
		UPDATE dispatch_accounts
		SET down = false, memory = memory - '{doubt,probation,unclear,unclear_orders,failure_rate,trial_at}'::text[] #- '{aside,doubt_at}'
			|| '{"trial_next": true}' || CASE
				WHEN down OR memory ? 'health' AND NOT memory ? 'aside' -- A failing kind's trial must not stop the other orders.
				THEN '{"failures": `+strconv.Itoa(policy.DownAfter)+`, "health": {"state": "recovering"}}'::jsonb ELSE '{}'
			END
		WHERE carrier = $1 AND (down OR memory ? 'health' OR (memory -> 'failures')::integer > 0 AND NOT memory ? 'trial_next')`, `
		UPDATE carrier_accounts
		SET paused_by = NULL, paused_at = NULL, pause_reason = '', unreadable_run = 0, throttled_until = NULL, throttled_at = NULL,
			`+clearFault+`
		WHERE carrier = $1 AND (paused_by IS NOT NULL OR fault IS NOT NULL OR throttled_until > now())`)
}

const clearFault = `fault = NULL, fault_code = '', fault_at = NULL, trial_at = NULL`

// audited runs statements as one and, if any has changed the account, writes the audit log.
func (s Store) audited(ctx context.Context, action audit.Action, name, actor, reason string, statements ...string) error {
	if actor = carrier.Sanitise(actor); actor == "" {
		return errors.New("an actor is required to change an account")
	}
	var with, changed []string
	for i, sql := range statements {
		with = append(with, fmt.Sprintf(`s%d AS (%s RETURNING carrier)`, i, sql))
		changed = append(changed, fmt.Sprintf(`TABLE s%d`, i))
	}
	_, err := s.exec(ctx, `WITH `+strings.Join(with, ", ")+` `+
		audit.Insert+`SELECT $2, $4, carrier, $3 FROM (`+strings.Join(changed, " UNION ")+`) AS changed`,
		name, actor, carrier.Sanitise(reason), action)
	return err
}

// exec reports whether the statement changed a row.
func (s Store) exec(ctx context.Context, sql string, args ...any) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	tag, err := s.DB.Exec(ctx, sql, args...)
	return tag.RowsAffected() > 0, txn.ReadError("carrier account", err)
}
