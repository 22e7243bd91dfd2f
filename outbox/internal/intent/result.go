package intent

import (
	"cmp"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/failover"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/void"
	"waybill/storage/document"
)

// Result is a conclusion about an intent, with everything that is needed to store it.
type Result struct {
	Lease      Lease
	Order      Order
	Conclusion machine.Conclusion

	// JobID is the River job to delete if the intent needs no job afterwards, or 0.
	JobID int64

	// Account is the carrier's name for the account that was charged. Keyed is true if the call had a carrier key
	// that the carrier honours.
	Account string
	Keyed   bool

	// PlannedAt and BoughtAt are the times of the claim and of the carrier's response, by the database's clock.
	PlannedAt, BoughtAt time.Time

	// LabelID is generated before the transaction, so that a retry after an unknown commit recognises its own label.
	LabelID uuid.UUID

	// Staged holds the label's files once they have been offered to object storage.
	Staged []document.File

	// Choices are the order's choices after quotes or a move, or nil.
	Choices *failover.Choices

	// Relocation moves a call that a restore may have lost to another account, or is nil.
	Relocation *Relocation

	// Lost holds the answers that have shown a label for an order without a call on record.
	Lost []recovery.Answer

	// earlierCall is the token of the call that a lookup asked about. It is uuid.Nil for the attempt's own call.
	earlierCall uuid.UUID

	// earlierUntil is the last moment at which a call before this attempt can have been in flight, or zero.
	earlierUntil time.Time

	// idSuffix makes the stored id of a test label unique. [query.CarrierLabelID] removes it.
	idSuffix string

	// overwrites is true if LabelID names a discarded label that a settlement makes the intent's own.
	overwrites bool
}

// Result returns the result of the claim's attempt. now is the time of the conclusion, by the process's clock.
func (c *Claim) Result(conclusion machine.Conclusion, now time.Time) *Result {
	r := &Result{
		Lease: c.Lease, Order: c.Order, Conclusion: conclusion, Account: c.Account.Number, Keyed: c.deduplicated(),
		PlannedAt: c.Before.Now, BoughtAt: c.DatabaseTime(now), earlierUntil: c.Before.LastCallUntil,
		LabelID: uuid.NewV7(),
	}
	if c.Plan.Step != machine.CallStep {
		r.earlierCall = c.lastCall
	}
	return r
}

// DatabaseTime converts a time of the process's clock. The result is never ahead of the database's clock.
func (c *Claim) DatabaseTime(t time.Time) time.Time { return c.Before.Now.Add(t.Sub(c.GrantedAt)) }

// Files returns the documents and forms that came with the label.
func (r *Result) Files() []document.File {
	l := r.Conclusion.Label
	if l == nil {
		return nil
	}
	if r.Staged != nil {
		return r.Staged
	}
	forms := l.Forms
	if fetch.FormsDue(l) { // All forms are then fetched and numbered together.
		forms = nil
	}
	files := document.Files(r.LabelID, l.Document, forms)
	for i, p := range l.Pieces {
		if i > 0 && len(p.Document.Content) > 0 {
			files = append(files, document.OfPiece(r.LabelID, i+1, p.Document))
		}
	}
	return files
}

// documentState is the initial state of the label's document. Nothing is fetched for a replaced or void label.
func (r *Result) documentState() string {
	state := fetch.InitialState(r.Conclusion.Label)
	if r.Conclusion.LostNo > 0 || r.foundVoid() && state == fetch.Due {
		return fetch.None
	}
	return state
}

// voidState is the initial state of the label's void.
func (r *Result) voidState() string {
	switch {
	case r.foundVoid():
		return void.Voided
	case r.Conclusion.Discarded() != "":
		return void.Requested
	default:
		return void.None
	}
}

// foundVoid reports whether a lookup has found the label void, as it can after a restore.
func (r *Result) foundVoid() bool {
	l := r.Conclusion.Label
	return l != nil && l.Voided && r.Conclusion.LearnedBy == machine.LearnedByLookup
}

// sale returns the evidence of a label that the attempt's purchase call returned, or nil.
func (r *Result) sale() *machine.Evidence {
	for i, ev := range r.Conclusion.Evidence {
		if isCall(ev) && ev.Label != nil {
			return &r.Conclusion.Evidence[i]
		}
	}
	return nil
}

// keyUpdate is a lease to end, with the response to save. The status is 0 if the intent is not final.
type keyUpdate struct {
	lease  Lease
	status int
	body   []byte
}

func (r *Result) keyUpdate() keyUpdate {
	u, c := keyUpdate{lease: r.Lease}, &r.Conclusion
	if c.State.Final() {
		u.status, u.body = Ending{
			State: c.State, Reason: c.End, IntentID: r.Lease.IntentID, RequestID: r.Order.RequestID,
			CarrierCode: carrier.Sanitise(c.Code), CarrierMessage: carrier.Sanitise(c.Message), Label: r.label(),
		}.Response()
	}
	return u
}

// label returns the label as the API shows it, or nil if none was bought.
func (r *Result) label() *query.Label {
	bought := r.Conclusion.Label
	if bought == nil {
		return nil
	}
	return &query.Label{
		ID:          r.LabelID,
		IntentID:    r.Lease.IntentID,
		Parcel:      r.Order.Parcel,
		Carrier:     cmp.Or(r.Order.CarrierName, r.Order.Carrier),
		Account:     r.Account,
		Service:     bought.Service,
		TrackingNo:  bought.TrackingNo,
		CostCents:   bought.Cost.Cents,
		Currency:    bought.Cost.Currency,
		Format:      string(bought.Document.Format),
		CallerID:    r.Lease.Key.Caller,
		CostUnknown: bought.CostUnknown,
		Test:        bought.Test,

		SavedAsReturn: r.Order.Shipment.Return,
		Discarded:     r.Conclusion.Discarded(),
		Warning:       carrier.Sanitise(bought.Warning),
		Pieces:        query.ListTracking(bought),
		BoughtAt:      query.DBTime(r.BoughtAt),
	}
}

// orZero returns the value that p points to, or the zero value if p is nil.
func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
