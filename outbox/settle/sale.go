package settle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/carrierkind"
	"waybill/internal/errdetail"
	"waybill/outbox/internal/labelid"
	"waybill/storage/accountid"
)

// checkSale guards against mistakes in a Bought verdict, which cannot be undone. It sets the decision's
// account as the configuration spells it, and marks a sandbox's label as a test label.
// ErrLabelKnown takes precedence over a wrong account number.
func checkSale(ctx context.Context, tx pgx.Tx, s Settlement, current string, d *Decision) error {
	sale := labelid.Sale{IntentID: s.IntentID, Carrier: current, Account: s.Account, Label: s.Label, At: d.BoughtAt}
	names, err := accountid.Load(ctx, tx)
	if err != nil {
		return err
	}
	// A removed account may share its name with a later one.
	if s.Carrier != "" && s.Carrier != names.Name(current) {
		sale.Carrier = names.ID(s.Carrier)
	}
	if d.Conclusion.Label != nil && names.Environment(sale.Carrier) == carrierkind.InSandbox { // A preview has no conclusion.
		d.Conclusion.Label = new(*d.Conclusion.Label)
		d.Conclusion.Label.Test = true
	}
	if sale.Carrier != current {
		if err := changeCarrier(ctx, tx, sale, current); err != nil {
			return err
		}
	}
	wrongAccount := checkAccount(ctx, tx, &sale)
	if wrongAccount != nil && !errors.Is(wrongAccount, ErrOtherAccount) {
		return wrongAccount
	}
	d.Account = sale.Account
	if err := findUncancelled(ctx, tx, sale, d); err != nil || d.Restores {
		return cmp.Or(err, wrongAccount)
	}
	if _, err := sale.Release(ctx, tx); err != nil {
		return err
	}
	// An operator who searches for a reprint may find the previous label, which the reprint would void.
	if taken, err := sale.Taken(ctx, tx); err != nil || taken {
		return cmp.Or(err, ErrLabelKnown)
	}
	return wrongAccount
}

// findUncancelled makes the decision restore the intent's own lost label, if the sale is that label and
// its void has failed.
func findUncancelled(ctx context.Context, tx pgx.Tx, sale labelid.Sale, d *Decision) error {
	err := tx.QueryRow(ctx, `
		SELECT label_id FROM labels
		WHERE intent_id = $1 AND lost_no > 0 AND carrier = $2 AND tracking_no = $3 AND void_state IN ('refused', 'in_doubt')
		FOR UPDATE`, sale.IntentID, sale.Carrier, sale.Label.TrackingNo).Scan(&d.LabelID)
	if d.Restores = err == nil; errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	return err
}

// changeCarrier attributes the sale to another of the order's choices. After a restore, any of them may
// have sold the label.
func changeCarrier(ctx context.Context, tx pgx.Tx, sale labelid.Sale, current string) error {
	rows, _ := tx.Query(ctx, `
		SELECT json_array_elements(choices -> 'list') ->> 'carrier' FROM label_intents WHERE intent_id = $1`, sale.IntentID)
	choices, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || !slices.Contains(choices, sale.Carrier) {
		return cmp.Or(err, errdetail.Wrap(ErrOtherAccount, "%s", current))
	}
	_, err = tx.Exec(ctx, `
		UPDATE label_intents SET carrier = $2, called_account = $3 WHERE intent_id = $1`, sale.IntentID, sale.Carrier, sale.Account)
	return err
}

// checkAccount refuses an account that was not called. Only the last call's account is stored, so any
// is accepted after several calls or a restore. Leading zeros are ignored, because invoices add them.
func checkAccount(ctx context.Context, tx pgx.Tx, sale *labelid.Sale) error {
	var called string
	var others bool
	err := tx.QueryRow(ctx, `
		SELECT coalesce(called_account, $2), calls > 1 OR recovery_id IS NOT NULL
		FROM label_intents
		WHERE intent_id = $1`, sale.IntentID, sale.Account).Scan(&called, &others)
	switch {
	case err != nil:
		return fmt.Errorf("reading which account was called: %w", err)
	case strings.TrimLeft(called, "0") == strings.TrimLeft(sale.Account, "0"):
		sale.Account = called
	case !others:
		return errdetail.Wrap(ErrOtherAccount, "%s", called)
	}
	return nil
}
