package outbox

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// ErrNotSettleable means that the intent is not in doubt, or that a look-up may still decide, or that
// an attempt holds it.
var ErrNotSettleable = txn.Refusal("the intent is not waiting for manual review")

// ErrLabelKnown means that the label which is said to have been bought is that of another intent, and ErrOtherAccount
// that it is said to have been charged to another account than the one that was called.
var (
	ErrLabelKnown   = txn.Refusal("the label belongs to another intent")
	ErrOtherAccount = txn.Refusal("the carrier was called for another account")
)

// Verdict is what a person, or an invoice, says about an intent in doubt.
type Verdict string

// The verdicts.
const (
	// VerdictBought: the carrier did sell this label.
	VerdictBought Verdict = "bought"

	// VerdictTryAgain: proved not bought; call again.
	VerdictTryAgain Verdict = "not_bought_try_again"

	// VerdictGiveUp: proved not bought; the intent fails.
	VerdictGiveUp Verdict = "not_bought_give_up"
)

// Settlement settles an intent in doubt that no call and no look-up can settle.
type Settlement struct {
	IntentID uuid.UUID
	Verdict  Verdict

	// Attempts is the intent's when it was found out what became of it; 0 for whatever it is. What was found out then
	// says nothing of a call that was made since.
	Attempts int

	// Account and Label say what was bought; for VerdictBought only.
	Account string
	Label   *carrier.Label

	// Carrier names the choice that sold the label, for an order with fallbacks. Default: the current one.
	Carrier string

	// Actor and Why are kept as evidence: who decided, and from what.
	Actor string
	Why   string
}

const settledByHand Reason = "settled_by_hand"

// Settle applies a person's decision, in one transaction with the evidence. It is refused with
// ErrNotSettleable unless the intent is in doubt and waits for a person: repeating a settlement that
// was applied is therefore refused, and changes nothing. ErrLabelKnown refuses a label that was bought before, and
// ErrOtherAccount an account that was not called.
func (o *Outbox) Settle(ctx context.Context, s Settlement) error {
	_, err := o.SettleOnce(ctx, SettlementKey{}, s)
	return err
}

// SettleOnce is Settle under a key of its own: a repeat is told what the first came to, whatever has become
// of the intent since. What is refused leaves the key free. Further errors are ErrNotFound, and ErrKeyReused,
// with the intent that the key has settled.
func (o *Outbox) SettleOnce(ctx context.Context, key SettlementKey, s Settlement) (Settled, error) {
	concl, err := s.conclusion()
	if err != nil {
		return Settled{}, err
	}
	labelID, err := uuid.NewV7()
	if err != nil {
		return Settled{}, fmt.Errorf("making a label id: %w", err)
	}
	token, err := uuid.NewRandom()
	if err != nil {
		return Settled{}, fmt.Errorf("making a settlement token: %w", err)
	}
	leave, err := o.changes.Acquire(ctx, key.CallerID)
	if err != nil {
		return Settled{}, fmt.Errorf("settling label intent %s: %w", s.IntentID, err)
	}
	defer leave()
	settled := Settled{IntentID: s.IntentID, Verdict: s.Verdict}
	if s.Verdict == VerdictBought {
		settled.LabelID = labelID
	}
	var before *Settled
	// A person who loses patience must not cut a COMMIT off: it may be waiting for a standby.
	err = o.txn.InTx(context.WithoutCancel(ctx), "settle", func(ctx context.Context, tx pgx.Tx) (err error) {
		before, err = o.settle(ctx, tx, completeItem{
			lease:      lease{intentID: s.IntentID, token: token},
			conclusion: concl, account: s.Account, labelID: labelID, order: order{carrier: s.Carrier},
		}, s.Attempts, key)
		if err != nil || before != nil {
			return err
		}
		return key.take(ctx, tx, token, settled)
	})
	if before != nil {
		settled = *before
	}
	if err != nil {
		return settled, fmt.Errorf("settling label intent %s: %w", s.IntentID, err)
	}
	return settled, fault.Point(ctx, "settle", "before_answer")
}

func (s Settlement) conclusion() (machine.Conclusion, error) {
	c := machine.Conclusion{
		Reason: settledByHand,
		Closes: machine.AllCalls,
		Evidence: []machine.Evidence{{
			Kind: "settle", Outcome: string(s.Verdict), Reason: settledByHand,
			Message: s.Why, Label: s.Label, Actor: s.Actor,
		}},
	}
	if s.Actor == "" || s.Why == "" {
		return c, errors.New("a settlement needs who decided, and why")
	}
	switch s.Verdict {
	case VerdictBought:
		if !machine.Storable(s.Label) || s.Account == "" {
			return c, errors.New("a label that was bought needs its account, carrier id, tracking number and cost")
		}
		c.State, c.Label, c.LearnedBy = Purchased, s.Label, machine.LearnedByPerson
	case VerdictTryAgain:
		c.State = Pending
	case VerdictGiveUp:
		c.State, c.End = Failed, EndGivenUp
	default:
		return c, fmt.Errorf("unknown verdict %q", s.Verdict)
	}
	return c, nil
}

// settle applies a settlement, unless the key has settled something before: then it returns what.
func (o *Outbox) settle(
	ctx context.Context, tx pgx.Tx, it completeItem, attempts int, key SettlementKey,
) (*Settled, error) {
	seller := it.order.carrier
	locked := lockDoubtful(ctx, tx, &it)
	if locked != nil && !errors.Is(locked, pgx.ErrNoRows) {
		return nil, locked
	}
	if before, err := key.settled(ctx, tx, it.lease.token); before != nil || err != nil {
		return before, err
	}
	if locked != nil {
		return nil, whyNotLocked(ctx, tx, it.lease.intentID)
	}
	if err := fault.Point(ctx, "settle", "key_locked"); err != nil {
		return nil, err
	}
	// A statement of its own, now that the key is locked: it sees what the last holder left, an
	// earlier try of this transaction perhaps, whose evidence bears our token.
	var waits, applied, usedUp bool
	if err := tx.QueryRow(ctx, `
		SELECT
			-- Called again on somebody's word, it may be in doubt once more: of that nobody knows yet.
			i.state = 'in_doubt' AND i.settled_by = 'person' AND $3 IN (0, i.attempts),
			EXISTS (
				SELECT 1 FROM carrier_calls AS c
				WHERE c.intent_id = i.intent_id AND c.lease_token = $2
			),
			CASE WHEN i.called_with_key THEN `+keyUsedUp("i.intent_id")+` ELSE `+soldSince("i.intent_id")+` END
		FROM label_intents AS i
		WHERE i.intent_id = $1`, it.lease.intentID, it.lease.token, attempts).Scan(&waits, &applied, &usedUp); err != nil {
		return nil, err
	}
	switch {
	case applied:
		return nil, nil
	case !waits:
		return nil, ErrNotSettleable
	}
	// What was sold cannot be bought again. As long as it may not have been, key and preparation stay: bought twice, they would be
	// charged once.
	it.conclusion.Renew = usedUp && it.conclusion.State == Pending
	if err := setSeller(ctx, tx, &it, seller); err != nil {
		return nil, err
	}
	if err := checkBought(ctx, tx, &it); err != nil {
		return nil, err
	}
	if err := o.applySettlement(ctx, tx, it); err != nil || it.conclusion.State != Pending {
		return nil, err
	}
	return nil, o.callAgain(ctx, tx, it)
}

// setSeller attributes a label to another of the order's choices. After a restore, any of them may have sold it.
func setSeller(ctx context.Context, tx pgx.Tx, it *completeItem, seller string) error {
	if seller == "" || seller == it.order.carrier || it.conclusion.Label == nil {
		return nil
	}
	if !it.order.choices.includes(seller) {
		return fmt.Errorf("%w: %s", ErrOtherAccount, it.order.carrier)
	}
	it.order.carrier = seller
	_, err := tx.Exec(ctx, `
		UPDATE label_intents SET carrier = $2, called_account = $3 WHERE intent_id = $1`, it.lease.intentID, seller, it.account)
	return err
}

// checkBought refuses a slip: what is settled is final. Of a label that we have, that is said, whatever else is wrong.
func checkBought(ctx context.Context, tx pgx.Tx, it *completeItem) error {
	if it.conclusion.Label == nil {
		return nil
	}
	account := checkAccount(ctx, tx, it)
	if account != nil && !errors.Is(account, ErrOtherAccount) {
		return account
	}
	if err := checkLabel(ctx, tx, *it); err != nil {
		return err
	}
	return account
}

// checkAccount refuses an account that was not called, and spells the one that was as it is configured: bills print some
// with zeros before them. Of an intent that was called more than once, or perhaps before a restore, we know only the last.
func checkAccount(ctx context.Context, tx pgx.Tx, it *completeItem) error {
	var called string
	var others bool
	err := tx.QueryRow(ctx, `
		SELECT coalesce(called_account, $2), calls > 1 OR recovery_id IS NOT NULL
		FROM label_intents
		WHERE intent_id = $1`, it.lease.intentID, it.account).Scan(&called, &others)
	switch {
	case err != nil:
		return fmt.Errorf("reading which account was called: %w", err)
	case strings.TrimLeft(called, "0") == strings.TrimLeft(it.account, "0"):
		it.account = called
	case !others:
		return fmt.Errorf("%w: %s", ErrOtherAccount, called)
	}
	return nil
}

// checkLabel refuses a label that we have. Whoever looks at the carrier for a reprint in doubt may find only the label
// before it: taken for the new one, it would be voided as the old one. Its number tells, however its account and its id
// are spelled, unless it has come round again.
func checkLabel(ctx context.Context, tx pgx.Tx, it completeItem) error {
	label := it.conclusion.Label
	if _, err := releaseReusedID(ctx, tx, it); err != nil {
		return err
	}
	var known bool
	err := tx.QueryRow(ctx, `
		SELECT
			EXISTS (
				SELECT 1 FROM labels WHERE carrier = $1 AND account = $2 AND carrier_label_id = $3
			) OR EXISTS (
				SELECT 1 FROM labels AS l
				WHERE l.carrier = $1 AND l.tracking_no = $4
					AND (`+ofSameParcel+` OR `+soldBy+` >= $6)
			)`, it.order.carrier, it.account, label.ID, label.TrackingNo,
		it.lease.intentID, it.boughtAt.Add(-numberKept)).Scan(&known)
	switch {
	case err != nil:
		return fmt.Errorf("looking for the label: %w", err)
	case known:
		return ErrLabelKnown
	default:
		return nil
	}
}

// whyNotLocked: an intent whose key is gone has ended.
func whyNotLocked(ctx context.Context, tx pgx.Tx, id uuid.UUID) error {
	var there bool
	err := tx.QueryRow(ctx, `SELECT EXISTS (SELECT 1 FROM label_intents WHERE intent_id = $1)`, id).Scan(&there)
	switch {
	case err != nil:
		return err
	case there:
		return ErrNotSettleable
	default:
		return ErrNotFound
	}
}

func (o *Outbox) applySettlement(ctx context.Context, tx pgx.Tx, it completeItem) error {
	held, err := o.fence(ctx, tx, []completeItem{it}, `k.lease_token IS NULL`)
	if err != nil {
		return err
	}
	it, ok := held[it.lease.token]
	if !ok {
		return ErrNotSettleable
	}
	if err := fault.Point(ctx, "settle", "key_moved"); err != nil {
		return err
	}
	var w write
	w.add(it)
	if err := w.run(ctx, tx, o.river); err != nil {
		return err
	}
	if err := fault.Point(ctx, "settle", "rows_written"); err != nil {
		return err
	}
	return meetLosses(ctx, tx, it.lease.intentID)
}

// lockDoubtful locks the intent's key and reads what never changes.
func lockDoubtful(ctx context.Context, tx pgx.Tx, it *completeItem) error {
	err := tx.QueryRow(ctx, `
		SELECT
			`+query.ParcelColumns+`, i.caller_id, i.idem_key, i.carrier, i.choices, i.created_at,
			i.reference, i.key_generation, i.request_id, i.request, clock_timestamp(),
			-- What is settled now was bought when it was called: invoices are older than their reading.
			coalesce(i.first_called_at, clock_timestamp())
		FROM label_intents AS i
		JOIN idempotency_keys AS k ON k.caller_id = i.caller_id AND k.idem_key = i.idem_key
		WHERE i.intent_id = $1
		-- Nothing else may move the intent until this commits.
		FOR UPDATE OF k`, it.lease.intentID).Scan(append(query.ParcelTargets(&it.order.parcel),
		&it.lease.slot.caller, &it.lease.slot.key, &it.order.carrier, &it.order.choices, &it.order.createdAt,
		&it.order.reference, &it.order.generation, &it.order.requestID, &it.order.request, &it.began, &it.boughtAt)...)
	if it.conclusion.Label != nil {
		// What was ordered; a person knows the label, not its file.
		var ship carrier.Shipment
		_ = json.Unmarshal(it.order.request, &ship) // An unreadable request must not prevent a settlement.
		it.order.billedOnUse = ship.BilledOnUse()
		label := *it.conclusion.Label
		label.Document.Format = cmp.Or(label.Document.Format, ship.Format)
		it.conclusion.Label = &label
	}
	return err
}
