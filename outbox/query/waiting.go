package query

import (
	"context"
	"time"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/storage/accountid"
)

// Priority decides which of the orders that wait for a carrier account goes first.
type Priority string

// The priorities. The zero value means PriorityNormal.
const (
	PriorityHigh   Priority = "high"
	PriorityNormal Priority = "normal"
	PriorityLow    Priority = "low"
)

// Waiting says why an unfinished intent is delayed.
type Waiting struct {
	// Reason is empty unless the intent waits for a carrier account, a retry, a lookup, a newer worker or an earlier version.
	Reason string

	// Carrier is the account. While an order collects quotes, it may differ from the order's carrier.
	Carrier string

	// CarrierCode and CarrierMessage come from this order's latest failed call to Carrier. The message is redacted, but
	// must not be logged, because redaction can miss personal data.
	CarrierCode, CarrierMessage string

	// Ahead is the number of waiting requests that go first, and Estimate the expected time until the
	// intent's turn, or 0 if it is unknown. Lists fill in neither.
	Ahead    int
	Estimate time.Duration
}

// serviceRefused is a condition on a row of dispatch_accounts.
const serviceRefused = `memory @> '{"health": {"state": "service_refused"}}'`

// parkedColumn selects the account and reason of a parked intent i as an array. The
// need 0 is a request that buys nothing, which only a throttle or the request limit delays. The needs from 4 on are last calls
// and orders of a failing kind, which may wait although the account sells others.
var parkedColumn = `CASE WHEN i.finished_at IS NULL THEN (
	SELECT ARRAY[` + accountid.NameSQL("t.carrier") + `, CASE
		WHEN EXISTS (SELECT FROM database_lineage WHERE singleton AND lost_reason <> '') THEN 'lost_commits'
		WHEN (SELECT u.removed FROM unserved_accounts AS u WHERE u.carrier = t.carrier) THEN 'account_removed'
		WHEN t.need = 0 THEN CASE WHEN a.throttled_until > now() THEN 'throttled' WHEN d.pace_seconds > 0 THEN 'request_limit' ELSE 'queued' END
		ELSE coalesce(
			` + accountstate.HoldSQL + `,
			CASE WHEN t.need >= 8 AND d.` + serviceRefused + ` THEN 'service_refused' END,
			CASE WHEN t.need >= 4 OR d.down OR d.memory ? 'health' AND NOT d.memory ? 'aside' THEN 'carrier_down' END,
			nullif(d.bottleneck, ''), 'queued'
		)
	END]
	FROM dispatch_tickets AS t
	LEFT JOIN carrier_accounts AS a USING (carrier)
	LEFT JOIN LATERAL (SELECT * ` + accountstate.DispatchRow("t.carrier") + `) AS d ON true
	WHERE t.work_id = i.intent_id
	ORDER BY t.kind -- This selects the primary key. On an empty table, the planner would read the whole queue's index.
	LIMIT 1
) END`

// RefusedToken is the lease token, in SQL, of an order that the last worker did not understand.
const RefusedToken = `'ffffffff-ffff-ffff-ffff-ffffffffffff'::uuid`

// blockedColumn selects why an intent i cannot be bought although it may not be parked, or "".
var blockedColumn = `CASE
	WHEN i.finished_at IS NOT NULL OR i.settled_by = 'person' THEN ''
	WHEN (SELECT k.lease_token FROM idempotency_keys AS k WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key) = ` + RefusedToken + `
		THEN 'worker_outdated'
	WHEN ` + EarlierUnfinished("o.cancelled_by IS NOT NULL AND o.recovery_id IS NULL") + ` THEN 'earlier_version'
	WHEN i.not_before > now() AND (SELECT down OR memory ? 'health' AND NOT memory ? 'aside' ` + accountstate.DispatchRow("i.carrier") + `) THEN 'carrier_down'
	ELSE ''
END`

// failureColumn selects a reason, and the code and message of the latest failed call, for an intent i that Waybill is
// still trying to finish. A call is ignored once the order has changed its choice or an operator has settled it. Unsent
// calls are ignored too, and so are late results, which have either another outcome or no text. The message of
// a network error is left out, because it may name an internal host, which only operators may see.
var failureColumn = `CASE WHEN i.finished_at IS NULL AND i.calls > 0 AND i.settled_by IS DISTINCT FROM 'person' THEN (
	SELECT ARRAY[CASE
		WHEN i.state = 'in_doubt' THEN 'looking_up'
		WHEN (SELECT memory @> '{"health": {"in_outage": true}}' ` + accountstate.DispatchRow("i.carrier") + `) THEN 'carrier_down'
		WHEN c.reason = '` + string(machine.AccountHeld) + `' AND (SELECT ` + serviceRefused + ` ` + accountstate.DispatchRow("i.carrier") + `) THEN 'service_refused'
		ELSE 'retrying'
	END, c.carrier_code, CASE WHEN c.carrier_code IN ('not_sent', 'no_answer') THEN '' ELSE c.carrier_message END]
	FROM (
		SELECT c.kind, c.reason, c.carrier_code, c.carrier_message FROM carrier_calls AS c
		WHERE c.intent_id = i.intent_id AND CASE c.kind
			WHEN 'buy' THEN c.outcome IN ('not_bought', 'unknown') AND c.reason <> '` + string(machine.NotBegun) + `'
				OR c.outcome = 'rejected' AND c.carrier_code || c.carrier_message <> ''
			WHEN 'settle' THEN c.outcome IN ('failed_over', 'returned', 'ranked', 'looking_up', 'not_bought_try_again')
		END
		ORDER BY c.call_id + 0 DESC LIMIT 1
	) AS c
	WHERE c.kind = 'buy'
) END`

// WaitingRow holds the values from which [Waiting] is derived.
type WaitingRow struct {
	Parked, Failure []string
	Blocked         string
}

// Columns reads the row for an intent i.
func (r *WaitingRow) Columns() columns.List {
	return columns.List{columns.Read(parkedColumn, &r.Parked), columns.Read(failureColumn, &r.Failure), columns.Read(blockedColumn, &r.Blocked)}
}

// Explain returns why an intent at the given account waits. An order that is not parked may still be held, while
// it waits out the response that caused the hold.
func (r *WaitingRow) Explain(state machine.State, account string, hold accountstate.State) (w Waiting) {
	switch {
	case state == machine.Pending && hold != "" && (r.Parked == nil || r.Blocked != ""):
		w = Waiting{Carrier: account, Reason: string(hold)}
	case r.Blocked != "":
		w = Waiting{Carrier: account, Reason: r.Blocked}
	case r.Parked != nil:
		w = Waiting{Carrier: r.Parked[0], Reason: r.Parked[1]}
	case r.Failure != nil:
		w = Waiting{Carrier: account, Reason: r.Failure[0]}
	}
	if r.Failure != nil && w.Carrier == account {
		w.CarrierCode, w.CarrierMessage = r.Failure[1], r.Failure[2]
	}
	return w
}

// maxAhead bounds the tickets that one estimate counts.
const maxAhead = 20_000

// aheadFromStart selects the tickets that may go before the ticket me.
const aheadFromStart = `
	SELECT class, caller_id FROM dispatch_tickets
	WHERE carrier = me.carrier AND need IN (0, 1, 2, 3, 4) AND class = me.class AND caller_id = me.caller_id
		AND since <= me.since AND (since, work_id) < (me.since, me.work_id)
	UNION ALL
	SELECT class, caller_id FROM dispatch_tickets
	WHERE carrier = me.carrier AND need IN (0, 1, 2, 3, 4) AND class < me.class
	UNION ALL
	SELECT class, caller_id FROM dispatch_tickets
	WHERE carrier = me.carrier AND need IN (0, 1, 2, 3, 4) AND class = me.class AND caller_id < me.caller_id
	UNION ALL
	SELECT class, caller_id FROM dispatch_tickets
	WHERE carrier = me.carrier AND need IN (0, 1, 2, 3, 4) AND class = me.class AND caller_id > me.caller_id`

// aheadInQueues selects the same tickets from the heads of the queues, which the dispatcher stores while an old snapshot is held.
const aheadInQueues = `
	SELECT t.* FROM jsonb_to_recordset(me.queues) AS q (need smallint, class smallint, caller_id text, since timestamptz),
		LATERAL (SELECT CASE WHEN (q.class, q.caller_id) = (me.class, me.caller_id) THEN me.since ELSE 'infinity' END AS since) AS last,
		LATERAL (
			SELECT class, caller_id FROM dispatch_tickets
			WHERE carrier = me.carrier AND need = q.need AND class = q.class AND caller_id = q.caller_id
				AND since BETWEEN q.since AND last.since AND (since, work_id) < (last.since, me.work_id)
			ORDER BY since LIMIT $2
		) AS t
	WHERE q.need <= 4 AND q.class <= me.class`

// estimateWait fills in how much is ahead of a parked intent and how long that will take, unless the
// end of its wait is unknown. Callers take turns, so another caller has at most one more ahead than the
// intent's own. The estimate is optional: after an error it stays empty.
func (r *Reader) estimateWait(ctx context.Context, i *Intent) {
	switch policy.Reason(i.Waiting.Reason) {
	case "", "lost_commits", "account_removed", "worker_outdated", "earlier_version", "retrying", "looking_up", "service_refused",
		policy.Paused, policy.OutOfFunds, policy.BadCredentials, policy.CarrierDown:
		return
	default:
	}
	var ahead, counted int
	var pace float64
	var held time.Duration
	err := bykey.DB{Pool: r.db}.QueryRow(ctx, `
		WITH me AS (
			SELECT t.*, d.pace_seconds, d.memory -> 'queues' AS queues
			FROM (SELECT * FROM dispatch_tickets WHERE work_id = $1 ORDER BY kind LIMIT 1) AS t
			LEFT JOIN LATERAL (SELECT * `+accountstate.DispatchRow("t.carrier")+`) AS d ON true
		),
		others AS (
			SELECT t.class < me.class AS urgent, t.caller_id = me.caller_id AS own, count(*) AS n
			FROM me, LATERAL (
				(
					SELECT * FROM (`+aheadFromStart+`) AS t WHERE me.queues IS NULL
					UNION ALL `+aheadInQueues+`
				) LIMIT $2
			) AS t
			GROUP BY 1, 2, t.caller_id
		),
		mine AS (SELECT coalesce(sum(n), 0) AS n FROM others WHERE own AND NOT urgent)
		SELECT
			(SELECT coalesce(sum(CASE WHEN own OR urgent THEN o.n ELSE least(o.n, mine.n + 1) END), 0) FROM others AS o, mine)::integer,
			(SELECT coalesce(sum(n), 0) FROM others WHERE own OR urgent)::integer,
			coalesce(me.pace_seconds, 0),
			coalesce(CASE $3::text
				WHEN 'throttled' THEN a.throttled_until
				WHEN 'spend_limit' THEN (date_trunc('day', now() AT TIME ZONE a.limit_time_zone) + interval '1 day') AT TIME ZONE a.limit_time_zone
			END - now(), '0')
		FROM me
		LEFT JOIN carrier_accounts AS a USING (carrier)`, i.ID, maxAhead, i.Waiting.Reason).Scan(&ahead, &counted, &pace, &held)
	if err == nil && counted < maxAhead {
		i.Waiting.Ahead, i.Waiting.Estimate = ahead, max(0, held)+time.Duration(float64(ahead+1)*pace*float64(time.Second))
	}
}
