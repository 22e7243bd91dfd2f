package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/problem"
)

// Preview says what would happen to a settlement.
type Preview struct {
	// Refusal is the error that the settlement would get, or nil.
	Refusal error

	// Warnings are sentences that say what is implausible about the label. They do not prevent the settlement.
	Warnings []string
}

var (
	refusals = []error{ErrNotSettleable, ErrLabelKnown, ErrOtherAccount, ErrPieces, problem.ErrNotFound}

	// errRollBack ends a preview's transaction, because the checks of a sale write as they go.
	errRollBack = errors.New("the preview is complete")
)

// Preview reports, for each settlement, whether Settle would refuse it now and what is implausible about its label. It
// changes nothing, and does not compare the settlements with each other. currencyOf returns the currency of the account
// with the given id. If it is nil or returns "", the currency is taken from the account's recent labels.
func (svc Service) Preview(ctx context.Context, all []Settlement, currencyOf func(account string) string) ([]Preview, error) {
	previews := make([]Preview, len(all))
	known := accounts{currencyOf: currencyOf, byID: map[string]account{}}
	for i, s := range all {
		var err error
		if previews[i], err = svc.preview(ctx, s.withPieces(), known); err != nil {
			return nil, fmt.Errorf("previewing the settlement of label intent %s: %w", s.IntentID, err)
		}
	}
	return previews, nil
}

func (svc Service) preview(ctx context.Context, s Settlement, known accounts) (p Preview, err error) {
	if _, p.Refusal = s.conclusion(); p.Refusal != nil {
		return p, nil
	}
	release, err := svc.conns.Acquire(ctx, "")
	if err != nil {
		return p, err
	}
	defer release()
	err = svc.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		if err := Lock(ctx, tx, s.IntentID); err != nil {
			return err
		}
		if _, _, err := decide(ctx, tx, s, &Decision{Token: uuid.New()}); err != nil {
			return err
		}
		if s.Verdict == Bought {
			want, err := loadExpectation(ctx, tx, s.IntentID, known)
			if err != nil {
				return err
			}
			p.Warnings = want.warnings(s.Label)
		}
		return errRollBack
	})
	switch {
	case errors.Is(err, errRollBack):
		return p, nil
	case slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) }):
		return Preview{Refusal: err}, nil
	}
	return p, err
}
