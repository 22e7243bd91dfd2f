package recovery

import (
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/internal/failover"
	"waybill/outbox/query"
)

// sinceSQL is the earliest time of a call that a row r of recoveries may have lost.
const sinceSQL = `least(r.lost_since, r.last_heartbeat)`

// Standing is what recoveries say about one intent.
type Standing struct {
	// Recovery is the latest one that concerns the intent, and Met the latest for which a lost call has
	// been assumed. Both are 0 if there is none.
	Recovery, Met int64

	// Since is the earliest time of a lost call.
	Since time.Time

	// Restored is true if the intent has made no call since the lost one. Cleared lists the choices
	// that are proved not to have received that call.
	Restored bool
	Cleared  []int

	// Superseded is true if the parcel has a later version, or is part of a lost label. Undecided is true
	// while that is being checked, an earlier version is unfinished, or a loss has been found that the workers may not know of yet.
	Superseded, Undecided bool

	// Locating is true while other accounts are asked for the intent's own label. Found holds the id and
	// the number of an account that has it, or is nil.
	Locating bool
	Found    []string

	// AskSince is set if the order must ask the carriers for its label before it buys one or is withdrawn. It is the earliest time
	// at which that label can have been bought. Throttles counts the questions that the order's account has throttled.
	AskSince  time.Time
	Throttles int

	// Skipped lists the alternatives that the API skipped, if the lost call may still have gone to one of them.
	Skipped []failover.Skipped
}

// Unmet reports whether a call may have been lost that no claim has counted yet.
func (s *Standing) Unmet() bool { return s.Recovery > s.Met }

// Unasked reports whether the order must ask the carriers first.
func (s *Standing) Unasked() bool { return !s.AskSince.IsZero() }

// Columns reads the Standing of an intent i, given [Join].
func Columns(s *Standing) columns.List {
	return columns.List{
		columns.Read("coalesce(loss.recovery_id, 0)", &s.Recovery),
		columns.Read("coalesce(i.recovery_id, 0)", &s.Met),
		columns.Read("loss.since", columns.ZeroIfNull(&s.Since)),
		columns.Read("coalesce(parcel.restored, false)", &s.Restored),
		columns.Read("parcel.cleared", &s.Cleared),
		columns.Read("coalesce(parcel.superseded, false)", &s.Superseded),
		columns.Read("coalesce(parcel.undecided, false)", &s.Undecided),
		columns.Read("coalesce(parcel.locating, false)", &s.Locating),
		columns.Read("parcel.found", &s.Found),
		columns.Read("question.since", columns.ZeroIfNull(&s.AskSince)),
		columns.Read("coalesce(question.throttles, 0)", &s.Throttles),
		columns.Read("parcel.skipped", &s.Skipped),
	}
}

// Join adds what [Columns] reads to an intent i. It costs nothing per row until the database has been restored once,
// except for the first orders after a restart that nothing has confirmed.
var Join = `
	CROSS JOIN LATERAL (
		SELECT max(r.recovery_id) AS recovery_id, min(` + sinceSQL + `) AS since, max(r.began_at) AS began_at
		FROM recoveries AS r
		WHERE ` + concernsIntent + `
	) AS loss
	LEFT JOIN LATERAL (
		SELECT
			ri.calls = i.calls - i.unbegun AND i.open_calls > 0 AS restored, ri.cleared,
			` + query.LaterVersion + ` OR EXISTS (
				SELECT FROM label_intents AS o JOIN recovery_checks AS c USING (intent_id)
				WHERE ` + query.SameParcel("o", "i") + ` AND (c.parcel_no IS NULL OR o.intent_id = i.intent_id)
					AND (c.label_version > i.label_version AND c.result IN ('live', 'voided') OR c.parcel_no IS NOT NULL AND c.result = 'live')
				OFFSET 0
			) AS superseded,
			` + checking("c.label_version > i.label_version OR c.parcel_no IS NOT NULL") + ` OR ` + query.EarlierUnfinished(AbandonedSQL) + `
				OR EXISTS (SELECT FROM recoveries WHERE unreported) OR EXISTS (SELECT FROM database_lineage WHERE lost_reason <> '') AS undecided,
			` + checking("c.reference = i.reference") + ` AS locating,
			(
				SELECT ARRAY[c.carrier, c.account] FROM recovery_checks AS c
				WHERE c.reference = i.reference AND c.result IN ('live', 'voided')
				ORDER BY c.result, c.carrier LIMIT 1
			) AS found,
			skipped_alternatives_to_check(i.intent_id, loss.since) AS skipped
		FROM (SELECT) AS one
		LEFT JOIN recovery_intents AS ri ON ri.intent_id = i.intent_id AND ri.recovery_id = i.recovery_id
		WHERE EXISTS (SELECT FROM recoveries)
		LIMIT 1
	) AS parcel ON true` + questionJoin

// SoldTwiceSQL is true if checks have found several live labels for an intent i.
const SoldTwiceSQL = `(SELECT count(DISTINCT c.tracking_no) > 1 FROM recovery_checks AS c WHERE c.reference = i.reference AND c.result = 'live')`

// checking is true until those checks c of an intent i have ended that meet the condition.
func checking(condition string) string {
	return `(ri.stage = 'new' OR EXISTS (
		SELECT FROM recovery_checks AS c
		WHERE c.intent_id = i.intent_id AND (` + condition + `) AND c.result IS NULL AND c.expires_at > now()
		OFFSET 0
	))`
}

// Enrolment is an intent for which a claim has assumed a lost call.
type Enrolment struct {
	IntentID uuid.UUID
	Recovery int64

	// Calls counts the begun calls, including the lost one. ByKey is true if it will be repeated under its carrier key.
	Calls int
	ByKey bool

	// Checked is true if the process runs a [Planner], for which the intent then waits.
	Checked bool
}

// Queue stores the enrolment, in place of one for an earlier recovery.
func (e Enrolment) Queue(batch *pgx.Batch) {
	batch.Queue(`
		INSERT INTO recovery_intents (intent_id, recovery_id, calls, by_key, stage)
		VALUES ($1, $2, $3, $4, CASE WHEN $5 THEN 'new' ELSE 'planned' END)
		ON CONFLICT (intent_id) DO UPDATE
		SET recovery_id = $2, calls = $3, by_key = $4, stage = excluded.stage, cleared = '{}'`,
		e.IntentID, e.Recovery, e.Calls, e.ByKey, e.Checked)
}

// QueueCleared records choices that are proved not to have received an intent's lost call.
func QueueCleared(batch *pgx.Batch, intentID uuid.UUID, choices []int) {
	if len(choices) > 0 {
		batch.Queue(`UPDATE recovery_intents SET cleared = cleared || $2::integer[] WHERE intent_id = $1`, intentID, choices)
	}
}
