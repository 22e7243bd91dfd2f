package outbox

import (
	"context"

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
	// Settlement ends a manual review. It needs IntentID, Verdict, Actor and Why. With [VerdictBought], Account and Label
	// say what was sold. Set Attempts to have it refused if the intent was tried again meanwhile. See [settle.Settlement].
	Settlement = settle.Settlement
	// SettlementKey makes a settlement idempotent.
	SettlementKey = settle.SettlementKey
	// Settled is the result of a settlement.
	Settled = settle.Settled
	// SettlementPreview says what would happen to a settlement.
	SettlementPreview = settle.Preview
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
	settled, _, err := o.SettleWithWarnings(ctx, key, s, nil)
	return settled, err
}

// SettleWithWarnings is SettleOnce that stores a preview's warnings with the key. A repeat returns the first warnings.
func (o *Outbox) SettleWithWarnings(ctx context.Context, key SettlementKey, s Settlement, warnings []string) (Settled, []string, error) {
	result, err := o.settlements.Settle(ctx, key, s, warnings)
	return result.Settled, result.Warnings, err
}

// PreviewSettlements reports, for each settlement, whether Settle would refuse it now and what is implausible about
// its label. It changes nothing. currencyOf returns the currency of the account with the given id. If it is nil or
// returns "", the currency is taken from the account's recent labels.
func (o *Outbox) PreviewSettlements(ctx context.Context, all []Settlement, currencyOf func(account string) string) ([]SettlementPreview, error) {
	return o.settlements.Preview(ctx, all, currencyOf)
}
