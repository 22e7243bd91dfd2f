package query

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/txn"
)

// StoredOrder is what an intent orders, after normalisation and with its defaults filled in.
type StoredOrder struct {
	IntentID uuid.UUID
	Parcel   Parcel

	// Carrier is the id of the order's current account, and Shipment is what that account is asked for.
	Carrier  string
	Shipment carrier.Shipment

	// Alternatives are the order's other choices. Cheapest is true if all choices are tried in order of price.
	Alternatives []Alternative
	Cheapest     bool

	VoidPrevious bool
	BuyBy        *time.Time
	Priority     Priority
	Metadata     Metadata

	// Erased is true once the order has been erased or archived. It then has no alternatives and no metadata, and
	// Shipment has only its service, weight, dimensions, format and price limit.
	Erased bool
}

// Alternative is a choice of an order: an account's id and a service code.
type Alternative struct{ Carrier, Service string }

// storedOrderRow is a StoredOrder and the encoded values that it is completed from.
type storedOrderRow struct {
	StoredOrder

	request []byte
	choices *failover.Choices
}

func (o *storedOrderRow) columns() columns.List {
	return append(ParcelColumns(&o.Parcel),
		columns.Read("i.intent_id", &o.IntentID),
		columns.Read("i.carrier", &o.Carrier),
		columns.Read("i.request", &o.request),
		columns.Read("i.choices", &o.choices),
		columns.Read("i.void_previous", &o.VoidPrevious),
		columns.Read("i.buy_by", &o.BuyBy),
		columns.Read(priorityColumn, &o.Priority),
		columns.Read(metadataColumn("i"), &o.Metadata),
		columns.Read("i.erased_at IS NOT NULL", &o.Erased))
}

var storedOrderColumns = new(storedOrderRow).columns().SQL()

// StoredOrder returns the order of one of the caller's intents, with its addresses.
func (r *Reader) StoredOrder(ctx context.Context, callerID string, id uuid.UUID) (StoredOrder, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	o, err := one(ctx, r, scanStoredOrder, storedOrderColumns, "label_intents", "i", `i.intent_id = $2 AND `+OwnedBy("i"), []any{callerID, id})
	return o, txn.ReadError("order", err)
}

func scanStoredOrder(row pgx.CollectableRow) (StoredOrder, error) {
	var o storedOrderRow
	if err := o.columns().Scan(row); err != nil {
		return StoredOrder{}, err
	}
	if json.Unmarshal(o.request, &o.Shipment) != nil { // The decoder's error could quote an address.
		return StoredOrder{}, fmt.Errorf("%w: the order of label intent %s is unreadable", txn.ErrBroken, o.IntentID)
	}
	for i, choice := range o.choices.All() {
		o.Cheapest = o.choices.Ranked || o.choices.Unranked
		if i != o.choices.Current && !choice.Skipped {
			o.Alternatives = append(o.Alternatives, Alternative{choice.Carrier, choice.Summary().Service})
		}
	}
	return o.StoredOrder, nil
}

// HasOrder reports whether any caller has ordered any parcel of p's order. It includes archived orders.
func (r *Reader) HasOrder(ctx context.Context, p Parcel) (found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = r.db.QueryRow(ctx, `SELECT count(*) > 0 FROM all_intents WHERE order_id = $1 OR order_text = $2 AND shop = $3`,
		p.OrderID, p.OrderText, p.Shop).Scan(&found)
	return found, txn.ReadError("order", err)
}
