package outbox

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/outbox/internal/settle"
)

// The refusals of a settlement.
var (
	ErrNotSettleable = settle.ErrNotSettleable // The intent cannot be settled now, or has changed.
	ErrLabelKnown    = settle.ErrLabelKnown    // The label belongs to another intent.
	ErrOtherAccount  = settle.ErrOtherAccount  // The account is not the one that was called.
	ErrPieces        = settle.ErrPieces        // The label does not have the order's number of pieces.
	ErrKeyReused     = settle.ErrKeyReused     // The key was used for another settlement.
)

// Types of settlement.
type (
	// Verdict says whether the carrier sold a label and, if not, what to do.
	Verdict = settle.Verdict
	// Settlement resolves an intent in doubt that no call or lookup can resolve.
	Settlement = settle.Settlement
	// SettlementKey makes a settlement idempotent.
	SettlementKey = settle.SettlementKey
	// Settled is the result of a settlement.
	Settled = settle.Settled
)

// The verdicts.
const (
	VerdictBought   = settle.Bought   // The carrier sold this label.
	VerdictTryAgain = settle.TryAgain // Nothing was sold; call the carrier again.
	VerdictGiveUp   = settle.GiveUp   // Nothing was sold; the intent fails.
)

// Settle applies a verdict to an intent that is in manual review or being searched for. The errors are
// ErrNotSettleable (also for a repeat), ErrLabelKnown, ErrOtherAccount, ErrPieces, ErrNotFound and ErrUnavailable.
func (o *Outbox) Settle(ctx context.Context, s Settlement) error {
	_, err := o.SettleOnce(ctx, SettlementKey{}, s)
	return err
}

// SettleOnce is Settle with an idempotency key: a repeat returns the first result, even if the intent
// has changed since. A refusal leaves the key unused. With ErrKeyReused, the result names the intent
// that the key settled.
func (o *Outbox) SettleOnce(ctx context.Context, key SettlementKey, s Settlement) (Settled, error) {
	return o.settlements.Settle(ctx, key, s)
}

// completeSettlement implements [settle.Service.Complete].
func (c completer) completeSettlement(ctx context.Context, tx pgx.Tx, d settle.Decision) error {
	if err := c.completeDecision(ctx, tx, d); err != nil {
		return err
	}
	return meetLosses(ctx, tx, d.IntentID)
}

// completeDecision stores a conclusion that was reached without a lease, by a settlement or a search.
func (c completer) completeDecision(ctx context.Context, tx pgx.Tx, d settle.Decision) error {
	rows, batch := make(map[uuid.UUID]claimRow, 1), &pgx.Batch{}
	queueReadIntents(batch, []uuid.UUID{d.IntentID}, time.Time{}, rows)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	row := rows[d.IntentID]
	it := completeItem{
		lease: lease{intentID: d.IntentID, slot: row.owner, token: d.Token}, order: row.order,
		conclusion: d.Conclusion, account: d.Account, labelID: d.LabelID, restores: d.Restores, boughtAt: d.BoughtAt,
	}
	if d.Conclusion.Label != nil {
		var ship carrier.Shipment
		_ = json.Unmarshal(row.order.request, &ship) // An unreadable request must not prevent a settlement.
		label := *d.Conclusion.Label
		label.Service = cmp.Or(label.Service, ship.Service)
		label.Document.Format = cmp.Or(label.Document.Format, ship.Format)
		it.conclusion.Label, it.order.billedOnUse = &label, ship.BilledOnUse()
	}
	held, err := c.fence(ctx, tx, []completeItem{it}, unleased)
	if err != nil || len(held) == 0 {
		return cmp.Or(err, ErrNotSettleable)
	}
	if err := fault.Point(ctx, "settle", "key_moved"); err != nil {
		return err
	}
	var w write
	w.add(held[d.Token])
	if err := w.run(ctx, tx, c.river); err != nil {
		return err
	}
	return fault.Point(ctx, "settle", "rows_written")
}
