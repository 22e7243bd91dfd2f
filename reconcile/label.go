// Package reconcile judges what carriers bill against what was bought: invoice lines and labels in,
// buckets and findings out.
//
// The rules are pure. They open no file and no database, read no clock and know no carrier's
// format, so the same inputs always give the same findings. They stream: what is held in memory
// grows with the number of invoices, never with the number of lines or labels.
//
// It promises that every line lands in exactly one bucket, so that an invoice's buckets add up to
// the total it states, to the cent, or the invoice is reported. Every line also posts to one
// [Balance], from which all holds, claims and accruals follow. See [Rules.Judge].
//
// Design decisions:
//
//   - Every approved amount has a ground: a quote, a customs declaration, a lawful rate of tax, the account's usual prices or a
//     person's decision. An amount without one is withheld, or is routine and counts towards its invoice's one limit. See [Rules.JudgeTogether].
//   - One allowance covers a parcel's total, because carriers print the same correction under different names and on different invoices.
//     Invoices use it in date order, so a later one never reopens a paid one.
//   - Routine differences are also withheld if they form a pattern, because a small invoice could otherwise have a 20% overcharge on
//     every parcel.
//   - Findings take their amounts from the balance, after credits are applied. Holds, claims and journals add up findings, so they agree.
//   - A credit stays on the invoice that prints it, as on the carrier's statement. pay and hold therefore still add up to each total, and
//     to_pay offsets negative invoices across the account.
//   - Credits are open items. Each cent is allocated once, and automatically only if the match is clear, because a wrong guess releases a
//     charge that is still owed back.
//   - Ingest and evaluation share only tables, so results do not depend on file names or arrival order.
//   - Charges are matched by billing account, but stored invoices never move, because payments, finding ids and closed months refer to
//     them. An evaluation reads its partner accounts instead.
//   - Waybill claims by itself only what it can prove. A price above the quote is often a legitimate correction.
//   - Of two conflicting versions of an invoice, the cheaper counts until someone chooses.
//   - A label price of 0 counts as unknown, because release 0.1 stored FedEx labels that way.
//   - A write-off is an acknowledged finding with a date, because released clients know only the existing states.
package reconcile

import (
	"time"

	"waybill/carrier"
)

// Label is what was bought, as far as an invoice can tell.
type Label struct {
	LabelID  string
	IntentID string

	Carrier    string
	Account    string
	TrackingNo string
	Reference  string

	// Shipment names what has to be judged together: see [Group].
	Shipment string

	OrderID      int64
	ParcelNo     int32
	LabelVersion int32

	CallerID       string
	IdempotencyKey string

	Cost     carrier.Money
	BoughtAt time.Time

	// VoidedAt is zero for a label that is not void, as far as the carrier has confirmed.
	VoidedAt time.Time

	// Shop and OrderText identify an order that has no numeric OrderID.
	Shop, OrderText string

	// CostUnknown is true if the carrier stated no price. Cost is then 0 and is never compared.
	CostUnknown bool
	// BilledOnUse is true for a return label, which is never overdue.
	BilledOnUse bool
	// Discarded is true for a label that was charged but not given to the caller.
	Discarded bool
	// Exempt is true if no stored invoice needs to have the label's freight, such as for a label from
	// before the first reconciled day.
	Exempt bool

	// Pieces lists the tracking numbers of a multi-piece label after the first, separated by spaces.
	Pieces string
	// Scanned is true if the carrier has physically scanned a parcel of a void label.
	Scanned bool
	// Resold is true for a label from a reseller. The reseller and the carrier may each bill it under their own account number.
	Resold bool
	// OtherPayer is true if the order named another party to pay the freight.
	OtherPayer bool
	// NothingToRefund is true for a void label that the carrier bills only if it is scanned. No refund follows its void.
	NothingToRefund bool

	// TaxBasis is needed only if the label has tax or customs charges.
	TaxBasis
}

// free reports whether nothing is owed for the label: it is void and was not used.
func (l *Label) free() bool { return !l.VoidedAt.IsZero() && !l.Scanned }

// refundable reports whether the carrier must give back every charge for the label.
func (l *Label) refundable() bool { return l.free() && !l.NothingToRefund }

// usedAfterVoid reports whether the label was shipped although it is void. Its price is then owed.
func (l *Label) usedAfterVoid() bool { return !l.VoidedAt.IsZero() && l.Scanned }

// KeyRecord is an idempotency key's saved state.
type KeyRecord struct {
	// Carrier is that of the key's intent; of a key whose intent is gone, the carrier whose run looks at it.
	Carrier string

	CallerID       string
	IdempotencyKey string
	Completed      bool

	// Status is the saved answer's status; 0 while there is none.
	Status int

	// AnsweredLabelID and AnsweredTrackingNo are what a saved 201 tells the caller; both are
	// empty if it cannot be read.
	AnsweredLabelID    string
	AnsweredTrackingNo string
}

// Intent is a label intent's final word, for comparison with its label.
type Intent struct {
	IntentID  string
	Purchased bool
	LabelID   string
}

// Hint is what a line's reference names, for a line whose tracking number names nothing. It is
// shown to a person and never counted as a match.
type Hint struct {
	IntentID     string
	OrderID      int64
	ParcelNo     int32
	LabelVersion int32
	CallerID     string

	// Labelled is true if the intent has a label.
	Labelled bool

	Shop, OrderText string

	// Risked is true if a call to this account was closed without proof, and nobody has received its label.
	Risked bool
}
