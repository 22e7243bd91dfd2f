package outbox

import (
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

func isCall(ev machine.Evidence) bool { return ev.Kind == "buy" }

// queueIntents applies conclusions to their intents.
func queueIntents(batch *pgx.Batch, items []completeItem) {
	if len(items) == 0 {
		return
	}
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
			-- A late answer may close a call that a quiet period had closed already.
			open_calls = greatest(0, i.open_calls - t.closes),
			refusals = i.refusals + t.refused::integer,
			deferrals = i.deferrals + t.deferred::integer,
			-- A call was begun, so the lease was long enough: half of what made it longer falls away, and a
			-- machine that stays slow need not climb from nothing. Such calls were never sent, so they are
			-- taken off both counts, and what is spent (calls - deferrals - unbegun) stays as it was.
			unbegun = i.unbegun + t.unbegun::integer - (t.called AND NOT t.unbegun)::integer * ((i.unbegun + 1) / 2),
			calls = i.calls + t.counts::integer - (t.called AND NOT t.unbegun)::integer * ((i.unbegun + 1) / 2),
			first_called_at = CASE
				WHEN t.counts THEN coalesce(i.first_called_at, clock_timestamp())
				ELSE i.first_called_at
			END,
			empty_lookups = i.empty_lookups + t.looked_up::integer,
			failed_lookups = CASE WHEN t.lookup_failed THEN i.failed_lookups + 1 ELSE 0 END,
			last_lookup_at = CASE WHEN t.looked_up THEN t.began ELSE i.last_lookup_at END,
			-- The call has ended: the quiet period counts from now, unless an earlier one is open, whose
			-- process may still sleep before its send.
			last_call_until = CASE
				WHEN t.called AND i.open_calls <= 1 THEN clock_timestamp()
				WHEN t.called THEN greatest(coalesce(t.earlier_until, i.last_call_until), clock_timestamp())
				ELSE i.last_call_until
			END,
			not_before = CASE
				WHEN t.deferred AND t.delay > 0 THEN clock_timestamp() + make_interval(secs => t.delay)
			END,
			-- While a call for it is open, it is what look-ups ask about.
			remote_id = CASE WHEN t.renewed AND i.open_calls <= t.closes THEN NULL ELSE i.remote_id END,
			-- A key stands for the bytes that came with it.
			key_generation = i.key_generation + (t.renewed AND i.open_calls <= t.closes)::integer,
			finished_at = CASE WHEN t.state IN ('purchased', 'rejected', 'failed') THEN clock_timestamp() END
		FROM unnest(
			$1::uuid[], $2::text[], $3::text[], $4::uuid[], $5::text[], $6::text[], $7::text[], $8::boolean[],
			$9::integer[], $10::boolean[], $11::boolean[], $12::boolean[], $13::timestamptz[], $14::boolean[],
			$15::float8[], $16::boolean[], $17::boolean[], $18::boolean[], $19::boolean[], $20::boolean[],
			$21::text[], $22::integer[], $23::timestamptz[]
		) AS t (
			intent_id, state, settled_by, label_id, end_reason, carrier_code, carrier_message, called, closes,
			refused, deferred, looked_up, began, lookup_failed, delay, unbegun, renewed, counts, writes_off,
			unreadable, streak_response, streak_count, earlier_until
		)
		WHERE i.intent_id = t.intent_id AND i.finished_at IS NULL`,
		columns.Values(items, func(it *completeItem) uuid.UUID { return it.lease.intentID }),
		columns.Values(items, func(it *completeItem) string { return string(it.conclusion.State) }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(string(it.conclusion.SettledBy)) }),
		columns.Values(items, func(it *completeItem) uuid.NullUUID {
			return uuid.NullUUID{UUID: it.labelID, Valid: it.conclusion.State == Purchased}
		}),
		columns.Values(items, func(it *completeItem) *string { return nonZero(string(it.conclusion.End)) }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(carrier.Sanitise(it.conclusion.Code)) }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(carrier.Sanitise(it.conclusion.Message)) }),
		columns.Values(items, func(it *completeItem) bool { return slices.ContainsFunc(it.conclusion.Evidence, isCall) }),
		columns.Values(items, func(it *completeItem) int { return it.conclusion.Closes }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Refused }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Deferred }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.LookedUp }),
		columns.Values(items, func(it *completeItem) time.Time { return it.began }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Reason == machine.LookupFailed }),
		columns.Values(items, func(it *completeItem) float64 { return it.conclusion.Delay.Seconds() }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Unbegun }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Renew }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Counts }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.WritesOff }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Unreadable }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.Streak.Response }),
		columns.Values(items, func(it *completeItem) int { return it.conclusion.Streak.Count }),
		columns.Values(items, func(it *completeItem) *time.Time { return nonZero(it.earlierUntil) }),
	).Exec(txn.Exactly("concluding label intents", len(items)))
	for i := range items {
		queueChoice(batch, &items[i])
	}
}

// queueLabels inserts the items' labels. A discarded label starts with its void requested, unless it was
// found void.
func queueLabels(batch *pgx.Batch, items []completeItem) {
	if len(items) == 0 {
		return
	}
	const names = `
			label_id, intent_id, caller_id, order_id, shop, order_text, order_quoted, parcel_no, label_version,
			carrier, account, service, tracking_no, cost_cents, cost_unknown, currency, label_format,
			created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at, document_state,
			forms_due, test_mode, billed_on_use, discarded, lost_no, warning, carrier_name, pieces`
	var onConflict string
	if items[0].restores { // A settlement is written alone.
		all := names + ", void_state, void_requested_at, void_code, void_message"
		onConflict = ` ON CONFLICT (label_id) DO UPDATE
			SET revision = labels.revision + 1, (` + all + `) = (SELECT ` + all + ` FROM (SELECT excluded.*) AS e)`
	}
	batch.Queue(`
		INSERT INTO labels (`+names+`, void_state, void_requested_at, voided_at)
		SELECT *, CASE WHEN void_state <> 'none' THEN now() END, CASE WHEN void_state = 'voided' THEN now() END
		FROM unnest(
			$1::uuid[], $2::uuid[], $3::text[], $4::bigint[], $5::text[], $6::text[], $7::boolean[],
			$8::integer[], $9::integer[], $10::text[], $11::text[], $12::text[], $13::text[], $14::bigint[],
			$15::boolean[], $16::text[], $17::text[], $18::text[], $19::text[], $20::text[], $21::text[],
			$22::text[], $23::timestamptz[], $24::text[], $25::boolean[], $26::boolean[], $27::boolean[],
			$28::text[], $29::smallint[], $30::text[], $31::text[], $32::smallint[], $33::text[]
		) AS t (`+names+`, void_state)`+onConflict,
		columns.Values(items, func(it *completeItem) uuid.UUID { return it.labelID }),
		columns.Values(items, func(it *completeItem) uuid.UUID { return it.lease.intentID }),
		columns.Values(items, func(it *completeItem) string { return it.lease.slot.caller }),
		columns.Values(items, func(it *completeItem) *int64 { return nonZero(it.order.parcel.OrderID) }),
		columns.Values(items, func(it *completeItem) string { return it.order.parcel.Shop }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(it.order.parcel.OrderText) }),
		columns.Values(items, func(it *completeItem) bool { return it.order.parcel.Quoted }),
		columns.Values(items, func(it *completeItem) int32 { return it.order.parcel.ParcelNo }),
		columns.Values(items, func(it *completeItem) int32 { return it.order.parcel.LabelVersion }),
		columns.Values(items, func(it *completeItem) string { return it.order.carrier }),
		columns.Values(items, func(it *completeItem) string { return it.account }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.Label.Service }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.Label.TrackingNo }),
		columns.Values(items, func(it *completeItem) int64 { return it.conclusion.Label.Cost.Cents }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Label.CostUnknown }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.Label.Cost.Currency }),
		columns.Values(items, func(it *completeItem) string { return string(it.conclusion.Label.Document.Format) }),
		columns.Values(items, func(it *completeItem) string { return it.lease.slot.key }),
		columns.Values(items, func(it *completeItem) string { return carrierKey(it.lease.slot, it.order.generation) }),
		columns.Values(items, func(it *completeItem) string { return it.order.reference }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.Label.ID }),
		columns.Values(items, func(it *completeItem) string { return it.conclusion.LearnedBy }),
		columns.Values(items, func(it *completeItem) time.Time { return query.DBTime(it.boughtAt) }),
		columns.Values(items, func(it *completeItem) string { return it.documentState() }),
		columns.Values(items, func(it *completeItem) bool { return fetch.FormsDue(it.conclusion.Label) }),
		columns.Values(items, func(it *completeItem) bool { return it.conclusion.Label.Test }),
		columns.Values(items, func(it *completeItem) bool { return it.order.billedOnUse }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(string(it.conclusion.Discarded())) }),
		columns.Values(items, func(it *completeItem) int { return it.conclusion.LostNo }),
		columns.Values(items, func(it *completeItem) string { return carrier.Sanitise(it.conclusion.Label.Warning) }),
		columns.Values(items, func(it *completeItem) *string { return nonZero(it.order.carrierName) }),
		columns.Values(items, func(it *completeItem) int { return max(1, len(it.conclusion.Label.Pieces)) }),
		columns.Values(items, (*completeItem).voidState),
	).Exec(txn.Exactly("storing labels", len(items)))
}

// voidState is the initial state of the label's void.
func (it *completeItem) voidState() string {
	switch {
	case it.foundVoid():
		return VoidVoided
	case it.conclusion.Discarded() != "":
		return VoidRequested
	default:
		return VoidNone
	}
}

// queueStats adds final intents to the totals from which the daily spend is computed. They are kept by
// the quarter of an hour, because every time zone's midnight begins one.
func queueStats(batch *pgx.Batch, items []completeItem) {
	type group struct{ carrier, currency string }
	type total struct {
		purchased, unsuccessful, cents int64
		seconds                        float64
	}
	totals := map[group]total{}
	for i := range items {
		it := &items[i]
		if !it.conclusion.State.Final() {
			continue
		}
		cost := deref(it.conclusion.Label).Cost
		g := group{it.order.carrier, cost.Currency}
		t := totals[g]
		t.cents += cost.Cents
		if it.conclusion.State == Purchased {
			t.purchased++
			t.seconds += max(0, it.boughtAt.Sub(it.order.createdAt).Seconds())
		} else {
			t.unsuccessful++
		}
		totals[g] = t
	}
	for g, t := range totals {
		batch.Queue(`
			INSERT INTO purchase_stats AS s (hour, carrier, currency, backend, purchased, unsuccessful, cost_cents, seconds_to_label)
			VALUES (date_bin('15 minutes', now(), 'epoch'), $1, $2, pg_backend_pid(), $3, $4, $5, $6)
			ON CONFLICT (hour, carrier, currency, backend) DO UPDATE
			SET purchased = s.purchased + $3, unsuccessful = s.unsuccessful + $4,
				cost_cents = s.cost_cents + $5, seconds_to_label = s.seconds_to_label + $6`,
			g.carrier, g.currency, t.purchased, t.unsuccessful, t.cents, t.seconds)
	}
}
