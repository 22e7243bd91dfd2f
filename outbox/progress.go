package outbox

import (
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/operations/accountid"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/settle"
)

// claimRow is the stored state of an intent whose key is locked.
type claimRow struct {
	owner      slot
	progress   machine.Progress
	settledBy  Settler
	order      order
	callToken  uuid.UUID
	keyState   string
	leaseToken uuid.UUID
	leaseEnd   time.Time
	loss       loss

	// calledOptions is the Account.OptionsSum of the last call, or 0.
	calledOptions int32

	asked time.Time // our clock before any of it was read
}

// queueReadIntents reads intents whose keys an earlier statement has locked.
func queueReadIntents(batch *pgx.Batch, ids []uuid.UUID, asked time.Time, rows map[uuid.UUID]claimRow) {
	batch.Queue(`
		SELECT
			`+query.ParcelColumns(&Parcel{}).SQL()+`,
			i.priority, i.request_format, i.choices, coalesce(i.trace_parent, ''), k.cancelled, i.buy_by,
			i.written_off, i.unreadable, i.streak_response, i.streak_count,
			i.intent_id, i.caller_id, i.idem_key, i.state, coalesce(i.settled_by, ''),
			i.calls, i.open_calls, i.deferrals, i.unbegun, i.empty_lookups, i.failed_lookups,
			coalesce(i.called_account, ''), coalesce(i.called_with_key, false), coalesce(i.called_options, 0),
			i.first_called_at, i.last_call_until, i.last_lookup_at, i.not_before, i.call_token,
			i.carrier, coalesce(nullif(`+accountid.NameSQL("i.carrier")+`, i.carrier), ''), i.reference, i.request_id,
			i.request, i.created_at, i.key_generation, coalesce(i.remote_id, ''),
			k.state, k.lease_token, k.locked_until, clock_timestamp(),
			-- Most intents have no calls yet.
			CASE WHEN i.calls > 0 THEN `+settle.SoldLate("i.intent_id")+` ELSE false END,
			CASE WHEN i.calls > 0 THEN ARRAY(`+settle.DismissedLabels("i.intent_id")+`) END, `+recovery.Columns(&recovery.Standing{}).SQL()+`
		FROM unnest($1::uuid[]) AS t (intent_id)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i
		CROSS JOIN LATERAL (
			SELECT k.state, k.lease_token, k.locked_until, k.cancelled FROM idempotency_keys AS k
			WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
		) AS k`+recovery.Join, ids,
	).Query(func(r pgx.Rows) error { return readClaimRows(r, asked, rows) })
}

// queueReadLost reads whether the database may have lost commits.
func queueReadLost(batch *pgx.Batch, lost *bool) {
	batch.Queue(`SELECT EXISTS (SELECT FROM database_lineage WHERE lost_reason <> '')`).
		QueryRow(func(row pgx.Row) error { return row.Scan(lost) })
}

func readClaimRows(r pgx.Rows, asked time.Time, into map[uuid.UUID]claimRow) error {
	for r.Next() {
		var (
			id                    uuid.UUID
			c                     = claimRow{asked: asked}
			first, until, lookup  *time.Time
			notBefore, leaseEnd   *time.Time
			buyBy                 *time.Time
			callToken, leaseToken *uuid.UUID
		)
		if err := slices.Concat(query.ParcelColumns(&c.order.parcel), columns.Values([]any{
			&c.order.class, &c.order.format, &c.order.choices, &c.order.traceParent, &c.progress.Cancelled, &buyBy,
			&c.progress.WrittenOff, &c.progress.Unreadable, &c.progress.Streak.Response, &c.progress.Streak.Count,
			&id, &c.owner.caller, &c.owner.key, &c.progress.State, &c.settledBy,
			&c.progress.Calls, &c.progress.OpenCalls, &c.progress.Deferrals, &c.progress.Unbegun,
			&c.progress.EmptyLookups, &c.progress.FailedLookups, &c.progress.Account, &c.progress.WithKey, &c.calledOptions,
			&first, &until, &lookup, &notBefore, &callToken,
			&c.order.carrier, &c.order.carrierName, &c.order.reference, &c.order.requestID, &c.order.request, &c.order.createdAt,
			&c.order.generation, &c.order.remoteID,
			&c.keyState, &leaseToken, &leaseEnd, &c.progress.Now, &c.progress.Sold,
			&c.progress.Dismissed,
		}, unnamed), recovery.Columns(&c.loss.Standing)).Scan(r); err != nil {
			return err
		}
		c.progress.FirstCalledAt, c.progress.LastCallUntil = deref(first), deref(until)
		c.progress.LastLookupAt, c.progress.NotBefore = deref(lookup), deref(notBefore)
		c.leaseEnd = deref(leaseEnd)
		c.progress.Restored, c.progress.Superseded, c.progress.Undecided = c.loss.Restored, c.loss.Superseded, c.loss.Undecided
		c.progress.Locating = c.loss.Locating && c.loss.Restored
		c.callToken, c.leaseToken = deref(callToken), deref(leaseToken)
		c.progress.BuyBy = deref(buyBy)
		if all := c.order.choices; all != nil {
			c.progress.HasFallback, c.progress.Unranked = all.hasFallback(), all.Unranked
		}
		into[id] = c
	}
	return r.Err()
}

func unnamed(dest *any) columns.Target { return columns.Read("", *dest) }

// deref reads a NULL as the zero value; none of the columns it is used for can hold that.
func deref[T any](p *T) T {
	if p == nil {
		var zero T
		return zero
	}
	return *p
}
