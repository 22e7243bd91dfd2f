package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/columns"
	"waybill/outbox/query"
)

// Status describes the latest recovery.
type Status struct {
	LostSince, BeganAt time.Time
	BeganBy            string

	// EndedAt is nil while the recovery is open.
	EndedAt *time.Time

	// Recovered counts the orders whose label was found, Repeated those that were sent again under their
	// carrier key, Bought those with a new label, and Unlabelled those that ended without one.
	Recovered, Repeated, Bought, Unlabelled int

	// Unfinished counts the orders that workers are resolving, and InReview those that need an operator.
	Unfinished, InReview int

	// Checks counts the lookups of other versions and of the backup's labels that are still to be made.
	Checks int

	// Removed lists the accounts that were in use at the backup, and that no worker can ask now.
	Removed []string

	// Problems lists up to MaxProblems parcels that need attention, and MoreProblems counts the rest.
	Problems     []Problem
	MoreProblems int

	// Unplanned is true until a worker has planned the lookups of the backup's labels.
	Unplanned bool

	// UncheckedVoids has an entry for each account with labels whose void may have been lost.
	UncheckedVoids []UncheckedVoids

	// Declarations say which callers have finished repeating, oldest first.
	Declarations []Declaration

	// Undeclared lists the callers with recent orders that no declaration covers.
	Undeclared []string

	// Conflicts lists the callers whose times of first sending are ignored.
	Conflicts []Conflict
}

// Declaration says that a caller has repeated its lost orders. An empty CallerID stands for all callers.
type Declaration struct {
	CallerID, Actor string
	At              time.Time
}

// Conflict is a recent order whose stated time of first sending was proved wrong.
type Conflict struct {
	CallerID string
	IntentID uuid.UUID
	SeenAt   time.Time
}

// Step is what an operator should do next.
type Step string

// The steps, in order.
const (
	StartWorkers Step = "start_workers" // No worker has taken up the recovery.
	Repeat       Step = "repeat"        // Have callers repeat their orders, then declare that all have finished.
	Wait         Step = "wait"          // Workers are resolving orders or making lookups.
	Resolve      Step = "resolve"       // Settle the orders in manual review, and apply the remedies of the problems.
	Reconcile    Step = "reconcile"     // Compare the carriers' charges and voids, then end the recovery.
	Nothing      Step = "none"          // The recovery has ended.
)

// NextStep returns the first step that is not complete. Unchecked voids belong to Reconcile, because Waybill cannot
// tell when someone has compared them.
func (s Status) NextStep() Step {
	open := s.EndedAt == nil
	switch {
	case s.Unplanned:
		return StartWorkers
	case open && !slices.ContainsFunc(s.Declarations, func(d Declaration) bool { return d.CallerID == "" }):
		return Repeat
	case s.Unfinished+s.Checks > 0:
		return Wait
	case s.InReview+len(s.Removed)+len(s.Problems) > 0:
		return Resolve
	case open:
		return Reconcile
	default:
		return Nothing
	}
}

// MaxProblems bounds [Status.Problems].
const MaxProblems = 100

// ProblemKind says why a parcel needs attention.
type ProblemKind string

// The kinds of problem.
const (
	// Unclaimed is a live label at a carrier whose order has not been repeated.
	Unclaimed ProblemKind = "unclaimed_label"

	// Unchecked is a missing earlier version that an account could not be asked about.
	Unchecked ProblemKind = "unchecked_version"

	// Duplicate is a live label that has a live later version, where one of them may be new.
	Duplicate ProblemKind = "two_live_labels"
)

// Problem is one version of a parcel. TrackingNo is empty for Unchecked.
type Problem struct {
	Kind                ProblemKind
	Parcel              query.Parcel
	Carrier, TrackingNo string
}

// Settled reports whether nothing is known to remain. Only the carriers' invoices can show an order that
// has not been repeated at all.
func (s Status) Settled() bool {
	return !s.Unplanned && s.Unfinished+s.InReview+s.Checks+len(s.Removed)+len(s.Problems)+len(s.UncheckedVoids) == 0
}

// Status returns what the latest recovery has done and what remains, or ErrNone if there has never been a recovery.
func (st Store) Status(ctx context.Context) (Status, error) {
	rows, _ := st.DB.Query(ctx, `
		SELECT r.recovery_id, `+sinceSQL+` AS lost_since, r.began_at, r.began_by, r.ended_at, ended.*, unfinished.*,
			NOT r.prepared AND r.ended_at IS NULL AS unplanned,
			(SELECT count(*) FROM recovery_checks WHERE result IS NULL) AS checks,
			ARRAY(`+sellersSQL+` AND n.carrier IN (SELECT carrier FROM removed_accounts) ORDER BY 1) AS removed
		FROM (SELECT * FROM recoveries WHERE NOT witnessed ORDER BY recovery_id DESC LIMIT 1) AS r,
		LATERAL (
			SELECT
				count(*) FILTER (WHERE i.state = 'purchased' AND i.calls - i.unbegun = ri.calls) AS recovered,
				count(*) FILTER (WHERE i.state = 'purchased' AND i.calls - i.unbegun > ri.calls AND ri.by_key) AS repeated,
				count(*) FILTER (WHERE i.state = 'purchased' AND i.calls - i.unbegun > ri.calls AND NOT ri.by_key) AS bought,
				count(*) FILTER (WHERE i.state IN ('rejected', 'failed')) AS unlabelled
			FROM recovery_intents AS ri JOIN label_intents AS i USING (intent_id)
			WHERE ri.recovery_id = r.recovery_id
		) AS ended,
		LATERAL (
			SELECT count(*) FILTER (WHERE i.settled_by IS DISTINCT FROM 'person') AS unfinished,
				count(*) FILTER (WHERE i.settled_by = 'person') AS in_review
			FROM idempotency_keys AS k JOIN label_intents AS i USING (caller_id, idem_key)
			WHERE k.expires_at IS NULL AND `+concernsIntent+`
		) AS unfinished`)
	latest, err := pgx.CollectOneRow(rows, pgx.RowToStructByNameLax[struct {
		Status

		RecoveryID int64
	}])
	if errors.Is(err, pgx.ErrNoRows) {
		return Status{}, ErrNone
	}
	if err == nil {
		err = readDetails(ctx, st.DB, latest.RecoveryID, &latest.Status)
	}
	if err != nil {
		return latest.Status, fmt.Errorf("reading the recovery's status: %w", err)
	}
	return latest.Status, nil
}

func readDetails(ctx context.Context, db *pgxpool.Pool, id int64, s *Status) (err error) {
	rows, _ := db.Query(ctx, `
		SELECT coalesce(caller_id, ''), declared_by, declared_at FROM recovery_declarations WHERE recovery_id = $1 ORDER BY declared_at, caller_id`, id)
	if s.Declarations, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Declaration]); err != nil {
		return err
	}
	rows, _ = db.Query(ctx, `
		WITH RECURSIVE c (caller_id) AS ( -- A loose index scan, because there may be millions of keys.
			SELECT min(caller_id) FROM idempotency_keys
			UNION ALL
			SELECT (SELECT min(k.caller_id) FROM idempotency_keys AS k WHERE k.caller_id > c.caller_id) FROM c WHERE c.caller_id IS NOT NULL
		)
		SELECT caller_id FROM c
		WHERE caller_id IS NOT NULL AND NOT EXISTS (
			SELECT FROM recovery_declarations AS d WHERE d.recovery_id = $1 AND coalesce(d.caller_id, c.caller_id) = c.caller_id
		)`, id)
	if s.Undeclared, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
		return err
	}
	rows, _ = db.Query(ctx, `
		SELECT x.caller_id, x.intent_id, x.seen_at FROM first_sent_conflicts AS x, recoveries AS r
		WHERE r.recovery_id = $1 AND r.ended_at IS NULL AND `+distrustsSQL+`
		ORDER BY x.caller_id`, id)
	if s.Conflicts, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Conflict]); err != nil {
		return err
	}
	if s.UncheckedVoids, err = readUncheckedVoids(ctx, db, id); err != nil {
		return err
	}
	return readProblems(ctx, db, id, s)
}

func readProblems(ctx context.Context, db *pgxpool.Pool, id int64, s *Status) error {
	var p Problem
	var total int
	selected := append(query.ParcelColumns(&p.Parcel),
		columns.Read("p.parcel_no", &p.Parcel.ParcelNo),
		columns.Read("p.label_version", &p.Parcel.LabelVersion),
		columns.Read("p.kind", &p.Kind),
		columns.Read("p.carrier", &p.Carrier),
		columns.Read("p.tracking_no", &p.TrackingNo),
		columns.Read("count(*) OVER ()", &total))
	rows, _ := db.Query(ctx, `
		WITH problems AS (
			(
				SELECT DISTINCT ON (c.reference)
					CASE c.result WHEN 'live' THEN $3 ELSE $4 END AS kind, c.intent_id, c.label_version, c.carrier, c.tracking_no,
					coalesce(c.parcel_no, i.parcel_no) AS parcel_no
				FROM recovery_checks AS c JOIN label_intents AS i USING (intent_id)
				WHERE (c.result = 'live' OR c.result = 'unknown' AND c.label_version < i.label_version AND c.recovery_id = $1 AND c.parcel_no IS NULL
						AND NOT EXISTS (SELECT FROM all_intents AS o WHERE `+query.ShareParcel("o", "i")+` AND o.label_version = c.label_version))
					AND NOT EXISTS (SELECT FROM label_intents AS own WHERE own.reference = c.reference)
					AND (c.result = 'live' OR NOT EXISTS (SELECT FROM recovery_checks AS o WHERE o.reference = c.reference AND o.result = 'voided'))
				ORDER BY c.reference, c.result, c.carrier
			)
			UNION ALL
			SELECT $5, l.intent_id, l.label_version, l.carrier, l.tracking_no, l.parcel_no
			FROM recovery_intents AS ri
			JOIN label_intents AS i USING (intent_id)
			JOIN labels AS l ON l.label_id = i.label_id
			WHERE ri.recovery_id = $1 AND ri.by_key AND l.void_state = 'none' AND EXISTS (
				SELECT FROM labels AS later
				WHERE `+query.SameParcel("later", "l")+` AND later.label_version > l.label_version AND later.void_state = 'none'
					AND is_return(later.intent_id) = is_return(l.intent_id)
			)
		)
		SELECT `+selected.SQL()+`
		FROM problems AS p JOIN label_intents AS i USING (intent_id)
		ORDER BY i.created_at, i.intent_id, p.label_version, p.parcel_no, p.kind
		LIMIT $2`, id, MaxProblems, string(Unclaimed), string(Unchecked), string(Duplicate))
	err := selected.ForEach(rows, func() error {
		s.Problems = append(s.Problems, p)
		return nil
	})
	s.MoreProblems = total - len(s.Problems)
	return err
}
