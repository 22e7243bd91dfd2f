package intent

import (
	"context"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype/zeronull"

	"waybill/internal/columns"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/storage/accountid"
	"waybill/storage/lineage"
)

// Row is the stored state of an intent whose key is locked.
type Row struct {
	Key      Key
	Order    Order
	Progress machine.Progress
	Recovery recovery.Standing

	// LeaseEnd is when the current or last lease expires, or zero.
	LeaseEnd time.Time

	// These are the [Account.Options] and [Account.Credentials] of the last call, or 0.
	CalledOptions, CalledCredentials int32

	id, leaseToken uuid.UUID
	callToken      uuid.UUID // the lease under which the last call was recorded
	keyState       string
	settledBy      machine.Settler
}

// NeedsJob reports whether a job can advance the intent. It is false for a final intent and during manual review.
func (r *Row) NeedsJob() bool {
	return r.keyState == "started" && r.settledBy != machine.SettledByPerson
}

// Withdrawal returns the conclusion that ends a withdrawn order, if the order provably has no label. After a
// restore, or a restart that may have been one, nothing proves that until a claim has checked the order.
func (r *Row) Withdrawal() (machine.Conclusion, bool) {
	conclusion, withdrawn := machine.ConcludeIdle(r.Progress)
	return conclusion, withdrawn && !r.Recovery.Unmet() && !r.Recovery.Unasked()
}

// Result returns the result that stores a conclusion without a lease.
func (r *Row) Result(conclusion machine.Conclusion) Result {
	return Result{Lease: Lease{IntentID: r.id, Key: r.Key}, Order: r.Order, Conclusion: conclusion}
}

// Lock locks the keys of the intents and reads them, for decisions that need no lease. lostCommits is true if the
// database may have lost commits, so that no intent is known to be without a label.
func Lock(ctx context.Context, tx pgx.Tx, ids []uuid.UUID) (rows map[uuid.UUID]*Row, lostCommits bool, err error) {
	batch := &pgx.Batch{}
	batch.Queue(`
		SELECT FROM (
			SELECT i.caller_id, i.idem_key FROM unnest($1::uuid[]) AS t (intent_id)
			CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i
			ORDER BY i.caller_id COLLATE "C", i.idem_key COLLATE "C"
		) AS t
		JOIN idempotency_keys AS k ON `+sameKey+`
		FOR NO KEY UPDATE OF k`, ids)
	rows = queueReadRows(batch, ids...)
	queueReadLostCommits(batch, &lostCommits)
	// A final intent may have had its key purged, and then has no row yet. An empty one says that it needs no job.
	batch.Queue(`SELECT intent_id FROM label_intents WHERE intent_id = ANY ($1) AND finished_at IS NOT NULL`, ids).
		Query(func(r pgx.Rows) error {
			final, err := pgx.CollectRows(r, pgx.RowTo[uuid.UUID])
			for _, id := range final {
				rows[id] = &Row{}
			}
			return err
		})
	err = tx.SendBatch(ctx, batch).Close()
	return rows, lostCommits, err
}

// queueReadRows reads intents whose keys an earlier statement has locked. It is a separate statement so that it sees
// the changes of a transaction that the lock has waited for. The map is filled when the batch is sent.
func queueReadRows(batch *pgx.Batch, ids ...uuid.UUID) map[uuid.UUID]*Row {
	rows := make(map[uuid.UUID]*Row, len(ids))
	var scanned Row
	selected := scanned.columns()
	batch.Queue(`
		SELECT `+selected.SQL()+`
		FROM unnest($1::uuid[]) AS t (intent_id)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i
		CROSS JOIN LATERAL (
			SELECT k.state, k.lease_token, k.locked_until, k.cancelled FROM idempotency_keys AS k
			WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
		) AS k`+recovery.Join, ids,
	).Query(func(r pgx.Rows) error {
		return selected.ForEach(r, func() error {
			row := scanned
			scanned = Row{} // Rows must not share slices or choices.
			row.Progress.Locating = row.Recovery.Locating && row.Recovery.Restored
			row.Progress.Restored = row.Recovery.Restored
			row.Progress.Superseded, row.Progress.Undecided = row.Recovery.Superseded, row.Recovery.Undecided
			if choices := row.Order.Choices; choices != nil {
				row.Progress.HasChoices, row.Progress.HasFallback, row.Progress.Unranked = true, choices.HasFallback(), choices.Unranked
				row.Progress.Struck = choices.List[choices.Current].Strikes > 0
			}
			rows[row.id] = &row
			return nil
		})
	})
	return rows
}

func (r *Row) columns() columns.List {
	o, p := &r.Order, &r.Progress
	return slices.Concat(query.ParcelColumns(&o.Parcel), recovery.Columns(&r.Recovery), columns.List{
		columns.Read("i.intent_id", &r.id),
		columns.Read("i.caller_id", &r.Key.Caller),
		columns.Read("i.idem_key", &r.Key.Name),
		columns.Read("k.state", &r.keyState),
		columns.Read("k.lease_token", (*zeronull.UUID)(&r.leaseToken)),
		columns.Read("k.locked_until", columns.ZeroIfNull(&r.LeaseEnd)),
		columns.Read("i.call_token", (*zeronull.UUID)(&r.callToken)),
		columns.Read("coalesce(i.called_options, 0)", &r.CalledOptions),
		columns.Read("coalesce(i.called_credentials, 0)", &r.CalledCredentials),
		columns.Read("coalesce(i.settled_by, '')", &r.settledBy),

		columns.Read("i.reference", &o.Reference),
		columns.Read("i.created_at", &o.CreatedAt),
		columns.Read("i.priority", &o.Class),
		columns.Read("i.carrier", &o.Carrier),
		columns.Read("coalesce(nullif("+accountid.NameSQL("i.carrier")+", i.carrier), '')", &o.CarrierName),
		columns.Read("i.request", &o.Request),
		columns.Read("i.request_format", &o.Format),
		columns.Read("i.key_generation", &o.Generation),
		columns.Read("coalesce(i.remote_id, '')", &o.RemoteID),
		columns.Read("i.choices", &o.Choices),
		columns.Read("i.request_id", &o.RequestID),
		columns.Read("coalesce(i.trace_parent, '')", &o.TraceParent),

		columns.Read("i.state", &p.State),
		columns.Read("clock_timestamp()", &p.Now),
		columns.Read("i.calls", &p.Calls),
		columns.Read("i.open_calls", &p.OpenCalls),
		columns.Read("i.deferrals", &p.Deferrals),
		columns.Read("i.unbegun", &p.Unbegun),
		columns.Read("i.written_off", &p.WrittenOff),
		columns.Read("i.unreadable", &p.Unreadable),
		columns.Read("i.streak_response", &p.Streak.Response),
		columns.Read("i.streak_count", &p.Streak.Count),
		columns.Read("i.empty_lookups", &p.EmptyLookups),
		columns.Read("i.failed_lookups", &p.FailedLookups),
		columns.Read("coalesce(i.called_account, '')", &p.Account),
		columns.Read("coalesce(i.called_with_key, false)", &p.WithKey),
		columns.Read("i.first_called_at", columns.ZeroIfNull(&p.FirstCalledAt)),
		columns.Read("i.last_call_until", columns.ZeroIfNull(&p.LastCallUntil)),
		columns.Read("i.last_lookup_at", columns.ZeroIfNull(&p.LastLookupAt)),
		columns.Read("i.not_before", columns.ZeroIfNull(&p.NotBefore)),
		columns.Read("i.buy_by", columns.ZeroIfNull(&p.BuyBy)),
		columns.Read("k.cancelled", &p.Cancelled),
		// Most intents have no calls yet, and skip these subqueries.
		columns.Read("CASE WHEN i.calls > 0 THEN "+settle.SoldLate("i.intent_id")+" ELSE false END", &p.Sold),
		columns.Read("CASE WHEN i.calls > 0 THEN ARRAY("+settle.DismissedLabels("i.intent_id")+") END", &p.Dismissed),
		columns.Read("CASE WHEN i.calls > 0 THEN ARRAY("+settle.OtherRecipients("i.intent_id")+") END", &p.OtherRecipients),
	})
}

// queueReadLostCommits reads whether the database may have lost commits.
func queueReadLostCommits(batch *pgx.Batch, lost *bool) {
	batch.Queue(`SELECT ` + lineage.MayBeLostSQL).
		QueryRow(func(row pgx.Row) error { return row.Scan(lost) })
}
