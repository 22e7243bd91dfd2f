package intent

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/search"
	"waybill/storage/accountid"
)

// RecordExtra adds a label that a risked call has bought to the timeline of its finished intent. If the label is to be
// voided, it is also stored as discarded. The intent itself does not change, and its key may have been purged.
func (s *Store) RecordExtra(ctx context.Context, tx pgx.Tx, x search.Extra) error {
	r := Result{Lease: Lease{IntentID: x.IntentID}, Account: x.Account, LabelID: x.LabelID, BoughtAt: x.BoughtAt}
	r.Order.Carrier, r.Order.Generation, r.Order.Shipment = x.Carrier, x.Generation, x.Shipment
	selected := append(query.ParcelColumns(&r.Order.Parcel),
		columns.Read("i.caller_id", &r.Lease.Key.Caller),
		columns.Read("i.idem_key", &r.Lease.Key.Name),
		columns.Read("i.reference", &r.Order.Reference),
		columns.Read("coalesce(nullif("+accountid.NameSQL("$2::text")+", $2), '')", &r.Order.CarrierName),
		columns.Read("(SELECT coalesce(max(l.lost_no), 0) + 1 FROM labels AS l WHERE l.intent_id = i.intent_id)", &r.Conclusion.LostNo))
	err := selected.Scan(tx.QueryRow(ctx, `SELECT `+selected.SQL()+` FROM label_intents AS i WHERE i.intent_id = $1`, x.IntentID, x.Carrier))
	if err != nil {
		return fmt.Errorf("reading label intent %s: %w", x.IntentID, err)
	}
	r.Conclusion.Label, r.Conclusion.LearnedBy = r.Order.WithDefaults(x.Found), machine.LearnedByLookup
	w := writes{evidence: []evidenceRow{{r.Lease, machine.Evidence{Kind: "find", Outcome: "found", Reason: x.Reason, Label: x.Found}}}}
	if x.Reason == machine.RiskedLabelFound {
		w.labels, w.voids = []Result{r}, []jobs.VoidLabel{{LabelID: x.LabelID, Carrier: x.Carrier}}
	}
	return s.write(ctx, tx, &w)
}

// pursueLate passes the labels that purchase calls have returned too late to the pursuits of their intents.
func (s *Store) pursueLate(ctx context.Context, tx pgx.Tx, late []*lateResult) error {
	for _, r := range late {
		if *r.completion != TooLate || r.Conclusion.Label == nil || r.Conclusion.LearnedBy == machine.LearnedByLookup {
			continue
		}
		x := search.Extra{
			IntentID: r.Lease.IntentID, LabelID: uuid.NewV7(), Carrier: r.Order.Carrier, Account: r.Account,
			Generation: r.Order.Generation, Shipment: r.Order.Shipment, BoughtAt: r.BoughtAt,
		}
		x.Found = r.Conclusion.Label
		if err := search.PursueLate(ctx, tx, x, s.RecordExtra); err != nil {
			return fmt.Errorf("storing a late label of label intent %s: %w", x.IntentID, err)
		}
	}
	return nil
}
