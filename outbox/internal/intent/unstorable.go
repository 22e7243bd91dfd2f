package intent

import (
	"cmp"
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
)

// completeUnstorable handles a label that the database has refused. The usual cause is that the carrier has reused
// an id: a sandbox may give every label the same one, and production reuses those of old labels. Otherwise the intent
// needs manual review, because it was charged.
func (s *Store) completeUnstorable(ctx context.Context, r *Result, patience retries, refusal error) (Completion, error) {
	if r.Conclusion.Label.Test {
		r.idSuffix = "~" + r.LabelID.String()
	}
	if r.Conclusion.Label.Test || s.releaseReusedID(ctx, r) {
		completion, err := s.completeWithin(ctx, r, patience)
		if !txn.IsDataError(err) {
			return completion, err
		}
		refusal = err
	}
	code, message := "refused", "The label could not be stored."
	if pg, ok := errors.AsType[*pgconn.PgError](refusal); ok {
		code = cmp.Or(pg.ConstraintName, pg.Code)
	}
	if code == "labels_carrier_label" {
		message = "Another order already has a label with this id. If the account is a sandbox, set sandbox: true."
	}
	r.Conclusion = machine.Conclusion{
		State: machine.InDoubt, SettledBy: machine.SettledByPerson, Reason: machine.BoughtOtherwise, Follow: machine.Stop,
		Evidence: []machine.Evidence{{
			Kind: "buy", Outcome: string(carrier.Bought), Reason: machine.BoughtOtherwise, Code: code, Message: message, Label: r.Conclusion.Label,
		}},
	}
	return s.completeWithin(ctx, r, patience)
}

// releaseReusedID reports whether it has freed the label's carrier id from an old label.
func (s *Store) releaseReusedID(ctx context.Context, r *Result) (released bool) {
	sale := labelid.Sale{IntentID: r.Lease.IntentID, Carrier: r.Order.Carrier, Account: r.Account, Label: r.Conclusion.Label, At: r.BoughtAt}
	err := s.cfg.Txn.InTx(ctx, "complete", func(ctx context.Context, tx pgx.Tx) (err error) {
		released, err = sale.Release(ctx, tx)
		return err
	})
	if err != nil {
		s.cfg.Logger.Warn("the id of an old label could not be released for reuse", zap.Stringer("intent_id", r.Lease.IntentID), zap.Error(err))
	}
	return err == nil && released
}

// NoteUnstored adds a label to its intent's timeline and keeps its documents, as for any result that has outlasted its lease.
// The label can still be stored afterwards.
func (s *Store) NoteUnstored(ctx context.Context, r *Result) error {
	return s.cfg.Txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		late := []*lateResult{{Result: r}}
		if err := lockSold(ctx, tx, late); err != nil {
			return err
		}
		if err := readLate(ctx, tx, late); err != nil || late[0].stored || late[0].final {
			return err
		}
		var w writes
		w.addEvidence(late[0], Fenced)
		return s.write(ctx, tx, &w)
	})
}
