package intent

import (
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
)

// queueConclusions applies the results' conclusions to their intents, and closes the calls whose outcome is known.
func queueConclusions(batch *pgx.Batch, results []Result) {
	if len(results) == 0 {
		return
	}
	t := columns.Unnest(results,
		columns.Of("intent_id", "uuid", func(r *Result) uuid.UUID { return r.Lease.IntentID }),
		columns.Of("state", "text", func(r *Result) string { return string(r.Conclusion.State) }),
		columns.Of("settled_by", "text", func(r *Result) *string { return nullText(string(r.Conclusion.SettledBy)) }),
		columns.Of("label_id", "uuid", func(r *Result) pgtype.UUID {
			return pgtype.UUID{Bytes: r.LabelID, Valid: r.Conclusion.State == machine.Purchased}
		}),
		columns.Of("end_reason", "text", func(r *Result) *string { return nullText(string(r.Conclusion.End)) }),
		columns.Of("carrier_code", "text", func(r *Result) *string { return nullText(r.Conclusion.Code) }),
		columns.Of("carrier_message", "text", func(r *Result) *string { return nullText(r.Conclusion.Message) }),
		columns.Of("called", "boolean", func(r *Result) bool { return slices.ContainsFunc(r.Conclusion.Evidence, isCall) }),
		columns.Of("closes", "integer", func(r *Result) int { return r.Conclusion.Closes }),
		columns.Of("refused", "boolean", func(r *Result) bool { return r.Conclusion.Refused }),
		columns.Of("deferred", "boolean", func(r *Result) bool { return r.Conclusion.Deferred }),
		columns.Of("looked_up", "boolean", func(r *Result) bool { return r.Conclusion.LookedUp }),
		columns.Of("planned_at", "timestamptz", func(r *Result) time.Time { return r.PlannedAt }),
		columns.Of("lookup_failed", "boolean", func(r *Result) bool { return r.Conclusion.Reason == machine.LookupFailed }),
		columns.Of("delay", "float8", func(r *Result) float64 { return r.Conclusion.Delay.Seconds() }),
		columns.Of("unbegun", "boolean", func(r *Result) bool { return r.Conclusion.Unbegun }),
		columns.Of("renewed", "boolean", func(r *Result) bool { return r.Conclusion.Renew }),
		columns.Of("counts", "boolean", func(r *Result) bool { return r.Conclusion.Counts }),
		columns.Of("writes_off", "boolean", func(r *Result) bool { return r.Conclusion.WritesOff }),
		columns.Of("unreadable", "boolean", func(r *Result) bool { return r.Conclusion.Unreadable }),
		columns.Of("streak_response", "text", func(r *Result) string { return r.Conclusion.Streak.Response }),
		columns.Of("streak_count", "integer", func(r *Result) int { return r.Conclusion.Streak.Count }),
		columns.Of("earlier_until", "timestamptz", func(r *Result) *time.Time { return columns.NullIfZero(r.earlierUntil) }))
	batch.Queue(`
		UPDATE label_intents AS i
		SET state = t.state,
			settled_by = t.settled_by,
			end_reason = t.end_reason,
			written_off = i.written_off + t.writes_off::integer,
			unreadable = i.unreadable OR t.unreadable,
			streak_response = t.streak_response,
			streak_count = t.streak_count,
			label_id = t.label_id,
			carrier_code = t.carrier_code,
			carrier_message = t.carrier_message,
			-- A late response may close a call that lookups have closed already.
			open_calls = greatest(0, i.open_calls - t.closes),
			refusals = i.refusals + t.refused::integer,
			deferrals = i.deferrals + t.deferred::integer,
			-- Each unbegun call lengthens the next lease. Once a call fits, their count is halved rather than reset,
			-- because the machine may stay slow. calls falls by the same amount, so the call budget does not change.
			unbegun = i.unbegun + t.unbegun::integer - (t.called AND NOT t.unbegun)::integer * ((i.unbegun + 1) / 2),
			calls = i.calls + t.counts::integer - (t.called AND NOT t.unbegun)::integer * ((i.unbegun + 1) / 2),
			first_called_at = CASE
				WHEN t.counts THEN coalesce(i.first_called_at, clock_timestamp())
				ELSE i.first_called_at
			END,
			empty_lookups = i.empty_lookups + t.looked_up::integer,
			failed_lookups = CASE WHEN t.lookup_failed THEN i.failed_lookups + 1 ELSE 0 END,
			last_lookup_at = CASE WHEN t.looked_up THEN t.planned_at ELSE i.last_lookup_at END,
			-- The call has ended, so the quiet period starts now. If an earlier call is open, it may start later,
			-- because that call's process may be paused just before sending.
			last_call_until = CASE
				WHEN t.called AND i.open_calls <= 1 THEN clock_timestamp()
				WHEN t.called THEN greatest(coalesce(t.earlier_until, i.last_call_until), clock_timestamp())
				ELSE i.last_call_until
			END,
			not_before = CASE
				WHEN t.deferred AND t.delay > 0 THEN clock_timestamp() + make_interval(secs => t.delay)
			END,
			-- A prepared shipment is kept while a call for it is open, because lookups ask about it.
			remote_id = CASE WHEN t.renewed AND i.open_calls <= t.closes THEN NULL ELSE i.remote_id END,
			-- A new preparation changes the request, and a carrier key must always come with the same request.
			key_generation = i.key_generation + (t.renewed AND i.open_calls <= t.closes)::integer,
			finished_at = CASE WHEN t.state IN ('purchased', 'rejected', 'failed') THEN clock_timestamp() END
		FROM `+t.As("t")+`
		WHERE `+sameIntent+` AND i.finished_at IS NULL`, t.Args()...,
	).Exec(txn.Exactly("concluding label intents", len(results)))
}

// queueChoices stores the changes to the orders' choices. A new current choice gets a new carrier key, and its own
// call budget. It must follow queueConclusions, because an order may move only once its calls are closed.
func queueChoices(batch *pgx.Batch, results []Result) {
	for i := range results {
		r := &results[i]
		c, next := &r.Conclusion, r.Choices
		if c.Strike || c.Drop != "" {
			next = r.Order.Choices.Marked(c.Strike, c.Drop)
		}
		switch {
		case r.Relocation != nil:
			r.Relocation.queue(batch, r.Lease.IntentID)
		case next == nil:
		case c.Move || c.Reason == machine.ChoicesRanked:
			choice := next.List[next.Current]
			batch.Queue(`
				UPDATE label_intents
				SET choices = $2, carrier = $3, request = $4, remote_id = NULL, not_before = NULL,
					key_generation = key_generation + 1, deferrals = greatest(0, calls - unbegun - $5)
				WHERE intent_id = $1 AND open_calls = 0`, r.Lease.IntentID, next, choice.Carrier, choice.Request, choice.Spent,
			).Exec(txn.Exactly("changing the carrier", 1))
		default:
			batch.Queue(`UPDATE label_intents SET choices = $2 WHERE intent_id = $1`, r.Lease.IntentID, next)
		}
	}
}

// nullText makes text from a carrier or an operator safe to store. Empty text becomes NULL.
func nullText(text string) *string { return columns.NullIfZero(carrier.Sanitise(text)) }
