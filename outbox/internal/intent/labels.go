package intent

import (
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// queueLabels inserts the results' labels.
func queueLabels(batch *pgx.Batch, results []Result) {
	if len(results) == 0 {
		return
	}
	t := columns.Unnest(results,
		columns.Of("label_id", "uuid", func(r *Result) uuid.UUID { return r.LabelID }),
		columns.Of("intent_id", "uuid", func(r *Result) uuid.UUID { return r.Lease.IntentID }),
		columns.Of("caller_id", "text", func(r *Result) string { return r.Lease.Key.Caller }),
		columns.Of("order_id", "bigint", func(r *Result) *int64 { return columns.NullIfZero(r.Order.Parcel.OrderID) }),
		columns.Of("shop", "text", func(r *Result) string { return r.Order.Parcel.Shop }),
		columns.Of("order_text", "text", func(r *Result) *string { return columns.NullIfZero(r.Order.Parcel.OrderText) }),
		columns.Of("order_quoted", "boolean", func(r *Result) bool { return r.Order.Parcel.Quoted }),
		columns.Of("parcel_no", "integer", func(r *Result) int32 { return r.Order.Parcel.ParcelNo }),
		columns.Of("label_version", "integer", func(r *Result) int32 { return r.Order.Parcel.LabelVersion }),
		columns.Of("carrier", "text", func(r *Result) string { return r.Order.Carrier }),
		columns.Of("carrier_name", "text", func(r *Result) *string { return columns.NullIfZero(r.Order.CarrierName) }),
		columns.Of("account", "text", func(r *Result) string { return r.Account }),
		columns.Of("service", "text", func(r *Result) string { return r.Conclusion.Label.Service }),
		columns.Of("tracking_no", "text", func(r *Result) string { return r.Conclusion.Label.TrackingNo }),
		columns.Of("cost_cents", "bigint", func(r *Result) int64 { return r.Conclusion.Label.Cost.Cents }),
		columns.Of("cost_unknown", "boolean", func(r *Result) bool { return r.Conclusion.Label.CostUnknown }),
		columns.Of("currency", "text", func(r *Result) string { return r.Conclusion.Label.Cost.Currency }),
		columns.Of("label_format", "text", func(r *Result) string { return string(r.Conclusion.Label.Document.Format) }),
		columns.Of("created_by_key", "text", func(r *Result) string { return r.Lease.Key.Name }),
		columns.Of("carrier_key", "text", func(r *Result) string { return r.Order.CarrierKey(r.Lease.Key) }),
		columns.Of("reference", "text", func(r *Result) string { return r.Order.Reference }),
		columns.Of("carrier_label_id", "text", func(r *Result) string { return r.Conclusion.Label.ID + r.idSuffix }),
		columns.Of("learned_by", "text", func(r *Result) string { return r.Conclusion.LearnedBy }),
		columns.Of("bought_at", "timestamptz", func(r *Result) time.Time { return query.DBTime(r.BoughtAt) }),
		columns.Of("document_state", "text", (*Result).documentState),
		columns.Of("forms_due", "boolean", func(r *Result) bool { return fetch.FormsDue(r.Conclusion.Label) }),
		columns.Of("test_mode", "boolean", func(r *Result) bool { return r.Conclusion.Label.Test }),
		columns.Of("billed_on_use", "boolean", func(r *Result) bool { return r.Order.Shipment.BilledOnUse() }),
		columns.Of("saved_as_return", "boolean", func(r *Result) bool { return r.Order.Shipment.Return }),
		columns.Of("discarded", "text", func(r *Result) *string { return nullText(string(r.Conclusion.Discarded())) }),
		columns.Of("lost_no", "smallint", func(r *Result) int { return r.Conclusion.LostNo }),
		columns.Of("warning", "text", func(r *Result) string { return carrier.Sanitise(r.Conclusion.Label.Warning) }),
		columns.Of("pieces", "smallint", func(r *Result) int { return max(1, len(r.Conclusion.Label.Pieces)) }),
		columns.Of("delivery_days", "smallint", func(r *Result) *int { return columns.NullIfZero(r.delivery().Days) }),
		columns.Of("delivery_date", "text[]::date", func(r *Result) *string { return columns.NullIfZero(r.delivery().Date) }),
		columns.Of("void_state", "text", (*Result).voidState))
	var onConflict string
	if results[0].overwrites { // A settlement is always written alone.
		all := t.Names() + ", void_requested_at, void_code, void_message"
		onConflict = ` ON CONFLICT (label_id) DO UPDATE
			SET revision = labels.revision + 1, (` + all + `) = (SELECT ` + all + ` FROM (SELECT excluded.*) AS e)`
	}
	batch.Queue(`
		INSERT INTO labels (`+t.Names()+`, void_requested_at, voided_at)
		SELECT *, CASE WHEN void_state <> 'none' THEN now() END, CASE WHEN void_state = 'voided' THEN now() END
		FROM `+t.As("t")+onConflict, t.Args()...,
	).Exec(txn.Exactly("storing labels", len(results)))
}

// delivery returns as much of the label's estimate as can be stored, whatever the adapter has put there.
func (r *Result) delivery() carrier.Delivery {
	given := r.Conclusion.Label.Delivery
	return carrier.NewDelivery(given.Days, given.Date)
}

// queuePieces stores the pieces of multi-piece labels. A label that a settlement overwrites has such rows already.
func queuePieces(batch *pgx.Batch, results []Result) {
	for i := range results {
		if pieces := results[i].Conclusion.Label.Pieces; len(pieces) > 1 {
			t := columns.Unnest(pieces,
				columns.Of("tracking_no", "text", func(p *carrier.LabelPiece) string { return p.TrackingNo }),
				columns.Of("carrier_piece_id", "text", func(p *carrier.LabelPiece) string { return p.ID }))
			batch.Queue(`
				INSERT INTO label_pieces (label_id, `+t.Names()+`, piece_no)
				SELECT `+t.Param(results[i].LabelID)+`, * FROM `+t.NumberedAs("t")+`
				ON CONFLICT (label_id, piece_no) DO UPDATE SET tracking_no = excluded.tracking_no, carrier_piece_id = excluded.carrier_piece_id`,
				t.Args()...)
		}
	}
}

// queueStats adds final intents to the totals from which the daily spend is computed. The totals are kept per
// 15 minutes, because midnight in every time zone is on such a boundary.
func queueStats(batch *pgx.Batch, results []Result) {
	type group struct{ carrier, currency string }
	type total struct {
		purchased, unsuccessful, cents int64
		seconds                        float64
	}
	totals := map[group]total{}
	for i := range results {
		r := &results[i]
		if !r.Conclusion.State.Final() {
			continue
		}
		cost := orZero(r.Conclusion.Label).Cost
		g := group{r.Order.Carrier, cost.Currency}
		t := totals[g]
		t.cents += cost.Cents
		if r.Conclusion.State == machine.Purchased {
			t.purchased++
			t.seconds += max(0, r.BoughtAt.Sub(r.Order.CreatedAt).Seconds())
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
