package recovery

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
)

const (
	// versionsAhead is how many later versions are looked up before an order buys. Each costs one request
	// per account and order. A label beyond them is dealt with by [Planner.review].
	versionsAhead = 3

	// versionsBehind bounds the missing earlier versions that are looked up.
	versionsBehind = 10

	// An order waits at most orderPatience for its checks at accounts that it does not need, so that one
	// slow account cannot stop all purchases. All other checks have otherPatience.
	orderPatience = 2 * time.Minute
	otherPatience = 24 * time.Hour

	// planBatch bounds the intents of one transaction.
	planBatch = 500
)

// Account is a carrier account as checks need it.
type Account struct {
	// Name is the account's name in the configuration, and Number its name at the carrier.
	Name, Number string

	// Lookup is true if the account finds labels by reference.
	Lookup bool

	// Search is true if the account offers a search, and SearchByReference is the result of [SearchesByReference].
	Search, SearchByReference bool

	// Pieces is true if it sells multi-piece shipments.
	Pieces bool

	// Apart lists the accounts whose orders this one cannot have sold, because only one of the two sells real labels.
	Apart []string

	// Settles is how long after the start of a call its label can be found at the latest.
	Settles time.Duration
}

// Planner plans the checks of a recovery and reviews its parcels. Any number may run at once.
type Planner struct {
	Txn      txn.Runner
	River    *river.Client[pgx.Tx]
	Accounts []Account
}

// Askable names the accounts that can show the label of an order for the named one.
func (p Planner) Askable(name string) (names []string) {
	for _, a := range alike(p.Accounts, name) {
		if a.Lookup || a.Search {
			names = append(names, a.Name)
		}
	}
	return names
}

// alike returns a copy of the accounts, without those that are apart from the named one.
func alike(accounts []Account, name string) []Account {
	return slices.DeleteFunc(slices.Clone(accounts), func(a Account) bool { return slices.Contains(a.Apart, name) })
}

// Advance takes the steps that are due, and returns the number of intents that it dealt with. Without
// a recovery, it costs one query.
func (p Planner) Advance(ctx context.Context) (n int, err error) {
	reading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var asking, busy bool
	err = p.Txn.DB.QueryRow(reading, `
		SELECT EXISTS (SELECT FROM unconfirmed_restart WHERE ask_until = 'infinity'),
			EXISTS (SELECT FROM recoveries WHERE NOT prepared OR unreported) OR EXISTS (SELECT FROM recovery_intents WHERE stage <> 'done')
			OR EXISTS (SELECT FROM recovery_checks WHERE result IS NULL)`,
	).Scan(&asking, &busy)
	if err == nil && asking {
		err = p.stopAsking(reading)
	}
	if err != nil || !busy {
		return 0, err
	}
	for _, step := range []func(context.Context, pgx.Tx) (int, error){p.prepare, p.plan, p.review, p.enqueue, p.report} {
		done := 0
		err = errors.Join(err, p.Txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) (err error) {
			done, err = step(ctx, tx)
			return err
		}))
		n += done
	}
	if err != nil {
		return n, fmt.Errorf("advancing the recovery: %w", err)
	}
	return n, nil
}

// prepare runs once per recovery. It wakes the parked orders, whose labels can be looked up even at a
// paused account, and plans the checks of the backup's latest labels.
func (p Planner) prepare(ctx context.Context, tx pgx.Tx) (int, error) {
	// Tickets are woken in batches, because there may be millions. One that returns waits to resolve its lost call.
	tag, err := tx.Exec(ctx, `
		WITH parked AS MATERIALIZED (
			SELECT t.work_id, t.kind FROM dispatch_tickets AS t
			WHERE t.kind = $1 AND t.class <> $3 AND (t.wake_at IS NULL OR t.wake_at > now()) AND EXISTS (
				SELECT FROM label_intents AS i, recoveries AS r
				WHERE i.intent_id = t.work_id AND NOT r.prepared AND r.recovery_id > coalesce(i.recovery_id, 0)
					AND i.created_at < r.began_at AND r.ended_at IS NULL AND i.finished_at IS NULL
			) AND EXISTS (SELECT FROM recoveries WHERE NOT prepared AND ended_at IS NULL)
			LIMIT $2 FOR UPDATE SKIP LOCKED
		)
		UPDATE dispatch_tickets AS t SET wake_at = clock_timestamp() FROM parked
		WHERE t.work_id = parked.work_id AND t.kind = parked.kind`, jobs.BuyLabel{}.Kind(), wakeBatch, int(policy.Resolve))
	if err != nil || tag.RowsAffected() == wakeBatch {
		return int(tag.RowsAffected()), err
	}
	rows, _ := tx.Query(ctx, `
		WITH r AS (UPDATE recoveries SET prepared = true WHERE NOT prepared RETURNING recovery_id, began_at, ended_at, check_labels)
		SELECT r.recovery_id, l.intent_id, l.label_version, l.reference, l.carrier, l.account
		FROM r, LATERAL (SELECT * FROM labels ORDER BY label_id DESC LIMIT r.check_labels) AS l
		WHERE r.ended_at IS NULL AND l.void_state = 'none' AND l.bought_at BETWEEN r.began_at - $1::interval AND r.began_at`, voidWindow)
	checks, err := pgx.CollectRows(rows, scanLabelCheck)
	if err != nil {
		return 0, err
	}
	return 0, p.insert(ctx, tx, checks)
}

const (
	wakeBatch = 10_000

	// voidWindow is the age up to which a label is likely to have been voided since the backup.
	voidWindow = 90 * 24 * time.Hour
)

// check is a row of recovery_checks that is about to be inserted.
type check struct {
	recovery                    int64
	intentID                    uuid.UUID
	version                     int32
	reference, carrier, account string

	// brief is true if the check is dropped after orderPatience.
	brief bool

	// stored is true if the label is in the database, and the check asks whether it is void.
	stored bool

	// search is true if the check searches for the order's own label.
	search bool

	// parcel is nil unless the label would begin at another parcel than the intent.
	parcel *int32
}

func scanLabelCheck(row pgx.CollectableRow) (c check, err error) {
	c.stored = true
	err = row.Scan(&c.recovery, &c.intentID, &c.version, &c.reference, &c.carrier, &c.account)
	return c, err
}

// plan gives newly enrolled intents their checks: of their own label at other accounts, of the next versions,
// of the missing earlier ones, of overlapping shipments, and of the earlier labels, which a lost order may have voided.
func (p Planner) plan(ctx context.Context, tx pgx.Tx) (int, error) {
	accounts, err := p.possibleSellers(ctx, tx)
	if err != nil {
		return 0, err
	}
	var e enrolled
	selected := append(query.ParcelColumns(&e.parcel),
		columns.Read("i.intent_id", &e.intentID),
		columns.Read("planned.recovery_id", &e.recovery),
		columns.Read("i.finished_at IS NULL", &e.unfinished),
		columns.Read(`ARRAY(SELECT o.label_version FROM all_intents AS o WHERE `+query.SameParcel("o", "i")+`)`, &e.known),
		columns.Read(`i.carrier || ARRAY(SELECT choice ->> 'carrier' FROM json_array_elements(i.choices -> 'list') AS choice)`, &e.named),
		columns.Read(`i.carrier || ARRAY(SELECT choice ->> 'carrier' FROM json_array_elements(i.choices -> 'list') AS choice
			WHERE choice ->> 'dropped' IS NULL OR choice ->> 'skipped' IS NOT NULL)`, &e.needed),
		columns.Read("i.pieces", &e.pieces),
		columns.Read(query.InstallationSQL, &e.installation),
		columns.Read(`ARRAY(SELECT o.reference FROM all_intents AS o WHERE `+query.SameOrder("o", "i")+` AND abs(o.parcel_no - i.parcel_no) < $2)`, &e.references))
	rows, _ := tx.Query(ctx, `
		WITH planned AS (
			UPDATE recovery_intents SET stage = 'planned'
			WHERE intent_id = ANY (ARRAY(SELECT intent_id FROM recovery_intents WHERE stage = 'new' LIMIT $1 FOR UPDATE SKIP LOCKED))
			RETURNING intent_id, recovery_id
		)
		SELECT `+selected.SQL()+`
		FROM planned JOIN label_intents AS i USING (intent_id)`, planBatch, carrier.MaxPieces)
	var ids []uuid.UUID
	var checks []check
	if err := selected.ForEach(rows, func() error {
		sellers := alike(accounts, e.named[0])
		ids, checks = append(ids, e.intentID), append(checks, slices.Concat(e.checks(sellers), e.searches(sellers), e.overlapChecks(sellers))...)
		return nil
	}); err != nil || len(ids) == 0 {
		return 0, err
	}
	// An earlier version that is parked can end now.
	if _, err := tx.Exec(ctx, `
		UPDATE dispatch_tickets AS t SET wake_at = clock_timestamp()
		FROM label_intents AS i JOIN label_intents AS o ON `+query.SameParcel("o", "i")+` AND o.label_version < i.label_version
		WHERE i.intent_id = ANY ($1) AND t.work_id = o.intent_id`, ids); err != nil {
		return 0, err
	}
	rows, _ = tx.Query(ctx, `
		SELECT r.recovery_id, l.intent_id, l.label_version, l.reference, l.carrier, l.account
		FROM recovery_intents AS ri
		JOIN recoveries AS r USING (recovery_id)
		JOIN label_intents AS i USING (intent_id)
		JOIN labels AS l ON `+query.SameParcel("l", "i")+` AND l.label_version < i.label_version
		WHERE ri.intent_id = ANY ($1) AND l.void_state = 'none' AND l.bought_at < r.began_at`, ids)
	checks, err = pgx.AppendRows(checks, rows, scanLabelCheck)
	if err != nil {
		return 0, err
	}
	return len(ids), p.insert(ctx, tx, checks)
}

// sellersSQL lists the accounts that can have sold a label since the backup: all but those removed before it.
const sellersSQL = `
	SELECT n.carrier FROM account_names AS n
	WHERE n.latest AND NOT EXISTS (
		SELECT FROM unserved_accounts AS u
		WHERE u.carrier = n.carrier AND u.removed AND u.since < (SELECT ` + sinceSQL + ` FROM recoveries AS r ORDER BY recovery_id DESC LIMIT 1)
	)`

// possibleSellers adds the accounts that this worker does not have to its own. They count as having no lookups.
func (p Planner) possibleSellers(ctx context.Context, tx pgx.Tx) ([]Account, error) {
	accounts := slices.Clone(p.Accounts)
	var name string
	rows, _ := tx.Query(ctx, sellersSQL+` AND n.carrier <> ALL ($1)`, columns.Values(accounts, func(a *Account) string { return a.Name }))
	_, err := pgx.ForEachRow(rows, []any{&name}, func() error {
		accounts = append(accounts, Account{Name: name})
		return nil
	})
	return accounts, err
}

// enrolled is an intent whose checks are being planned.
type enrolled struct {
	intentID   uuid.UUID
	recovery   int64
	parcel     query.Parcel
	unfinished bool

	installation query.Installation

	// known lists the versions of the parcel that have an intent.
	known []int32

	// named lists the accounts of the order's choices, where the purchase path looks itself.
	named []string

	// needed lists those of them that may have received the lost call. The order cannot buy until they respond.
	needed []string

	pieces int64

	// references are those of the order's intents that could overlap this one.
	references []string
}

// check returns the lookup at one account of the label that begins at a parcel.
func (e enrolled) check(label query.Parcel, a Account) check {
	c := check{
		recovery: e.recovery, intentID: e.intentID, version: label.LabelVersion, reference: e.installation.Reference(label),
		carrier: a.Name, account: a.Number,
	}
	if label.ParcelNo != e.parcel.ParcelNo {
		c.parcel = &label.ParcelNo
	}
	awaited := c.parcel != nil || label.LabelVersion >= e.parcel.LabelVersion
	c.brief = awaited && !slices.Contains(e.needed, a.Name)
	return c
}

// checks returns the lookups of the parcel's unknown versions, and of the order's own. Any account may have sold them.
func (e enrolled) checks(accounts []Account) (checks []check) {
	for _, a := range accounts {
		if e.unfinished && a.Lookup && !slices.Contains(e.named, a.Name) {
			checks = append(checks, e.check(e.parcel, a))
		}
	}
	own := int64(e.parcel.LabelVersion)
	last := own - 1
	if int64(slices.Max(e.known)) == own {
		last = min(own+versionsAhead, math.MaxInt32)
	}
	for version := max(1, own-versionsBehind); version <= last; version++ {
		other := e.parcel
		if other.LabelVersion = int32(version); slices.Contains(e.known, other.LabelVersion) { //nolint:gosec // G115: bounded above.
			continue
		}
		for _, a := range accounts {
			if a.Lookup || version < own {
				checks = append(checks, e.check(other, a))
			}
		}
	}
	return checks
}

// searches returns a search for the order's label at each account that has no lookups. A miss cannot rule an account out, so only
// a match tells the purchase path where to recover the label. A second match shows that the order was bought twice, as when it
// was shipped anyway. If only one of the order's own accounts has no lookups, the purchase path searches there itself.
func (e enrolled) searches(accounts []Account) (checks []check) {
	blind := slices.DeleteFunc(slices.Clone(accounts), func(a Account) bool { return a.Lookup || !slices.Contains(e.needed, a.Name) })
	for _, a := range accounts {
		if e.unfinished && a.Search && (len(blind) > 1 || !slices.Contains(e.needed, a.Name)) {
			c := e.check(e.parcel, a)
			c.search, c.brief = true, true // A search may be refused permanently, and must not delay manual review for long.
			checks = append(checks, c)
		}
	}
	return checks
}

// insert stores checks. Each is due once every lost call can be found. At an account without lookups,
// its result is unknown from the start, unless it is a search or a search can show the state of a stored label.
func (p Planner) insert(ctx context.Context, tx pgx.Tx, checks []check) error {
	if len(checks) == 0 {
		return nil
	}
	account := func(c *check) (a Account) {
		if i := slices.IndexFunc(p.Accounts, func(a Account) bool { return a.Name == c.carrier }); i >= 0 {
			a = p.Accounts[i]
		}
		return a
	}
	table := columns.Unnest(checks,
		columns.Of("check_id", "uuid", func(*check) uuid.UUID { return uuid.NewV7() }),
		columns.Of("recovery_id", "bigint", func(c *check) int64 { return c.recovery }),
		columns.Of("intent_id", "uuid", func(c *check) uuid.UUID { return c.intentID }),
		columns.Of("version", "integer", func(c *check) int32 { return c.version }),
		columns.Of("reference", "text", func(c *check) string { return c.reference }),
		columns.Of("carrier", "text", func(c *check) string { return c.carrier }),
		columns.Of("account", "text", func(c *check) string { return c.account }),
		columns.Of("brief", "boolean", func(c *check) bool { return c.brief }),
		columns.Of("askable", "boolean", func(c *check) bool { return account(c).Lookup || c.search || c.stored && account(c).SearchByReference }),
		columns.Of("settles", "interval", func(c *check) time.Duration { return account(c).Settles }),
		columns.Of("parcel", "integer", func(c *check) *int32 { return c.parcel }))
	patience := `CASE WHEN t.brief THEN ` + table.Param(orderPatience) + `::interval ELSE ` + table.Param(otherPatience) + `::interval END`
	_, err := tx.Exec(ctx, `
		INSERT INTO recovery_checks (check_id, recovery_id, intent_id, label_version, reference, carrier, account, due_at, expires_at, result, parcel_no, brief)
		SELECT t.check_id, t.recovery_id, t.intent_id, t.version, t.reference, t.carrier, t.account, due.at,
			due.at + `+patience+`, CASE WHEN NOT t.askable THEN 'unknown' END, t.parcel, t.brief
		FROM `+table.As("t")+`
		JOIN recoveries AS r USING (recovery_id)
		CROSS JOIN LATERAL (SELECT greatest(now(), r.began_at + t.settles) AS at) AS due
		ORDER BY t.intent_id, t.reference, t.carrier -- One order for all planners.
		ON CONFLICT DO NOTHING`, table.Args()...)
	return err
}

// enqueue gives each check that is due a job.
func (p Planner) enqueue(ctx context.Context, tx pgx.Tx) (int, error) {
	due, err := jobs.Orphans(ctx, tx, jobs.Checks, 4*planBatch, func(id uuid.UUID, account string) jobs.CheckLabel {
		return jobs.CheckLabel{CheckID: id, Carrier: account}
	})
	if err != nil {
		return 0, err
	}
	return 0, jobs.InsertParams(ctx, tx, p.River, due)
}
