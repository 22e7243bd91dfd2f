package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"waybill/carrier/invoice"
	"waybill/outbox/strictjson"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

type creditChangeBody struct {
	Credit         creditBody `json:"credit"`
	Changed        bool       `json:"changed"`
	AmountsUpdated bool       `json:"amounts_updated"`
}

// changeCredit runs a change to a credit, and responds with the given status if it changed anything.
func (a *api) changeCredit(w http.ResponseWriter, r *request, status int, change func(context.Context) (books.Allocated, error)) error {
	var out books.Allocated
	err := a.evaluateChange(w, r, func(ctx context.Context) (err error) {
		out, err = change(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if !out.Changed {
		status = http.StatusOK
	}
	return writeJSON(w, status, creditChangeBody{newCreditBody(out.Credit), out.Changed, a.amountsUpdated(w, r, out.Stale)})
}

// maxAllocationBody has room for the most allocations, with each field on an indented line.
const maxAllocationBody = 256 << 10

var allocationDecoder = strictjson.NewDecoder(strictjson.LongContainer[[]shareRequest](books.MaxShares+1), strictjson.Object[shareRequest])

type allocationRequest struct {
	Allocations []shareRequest `json:"allocations"`
	Actor       *string        `json:"actor"`
	Why         *string        `json:"why"`

	strictjson.Unknown
}

type shareRequest struct {
	FindingID   *string `json:"finding_id"`
	Rebate      *bool   `json:"rebate"`
	AmountCents *int64  `json:"amount_cents"`
}

func (r *allocationRequest) Validate(found *strictjson.Errors) {
	if len(r.Allocations) == 0 || len(r.Allocations) > books.MaxShares {
		found.Add("/allocations", fmt.Sprintf("must be an array of 1 to %d allocations", books.MaxShares))
	}
	for i, share := range r.Allocations {
		at := fmt.Sprint("/allocations/", i)
		if value(share.Rebate) == (value(share.FindingID) != "") {
			found.Add(at, "must have either a finding_id, or rebate set to true")
		}
		found.OptionalInt(at+"/amount_cents", share.AmountCents, books.MaxCents)
	}
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// allocateCredit is PUT /v1/credits/{credit_id}/allocations.
func (a *api) allocateCredit(w http.ResponseWriter, r *request) error {
	var body allocationRequest
	if err := a.readChangeWith(allocationDecoder, maxAllocationBody, w, r, &body); err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	n := store.NewAllocation{CreditID: r.PathValue("credit_id"), Actor: by.Actor, Why: by.Why}
	for _, share := range body.Allocations {
		n.Shares = append(n.Shares, store.Share{FindingID: value(share.FindingID), Cents: value(share.AmountCents)})
	}
	return a.changeCredit(w, r, http.StatusCreated, func(ctx context.Context) (books.Allocated, error) { return a.books.Allocate(ctx, n) })
}

// undoCredit is PUT /v1/credits/{credit_id}/reversal.
func (a *api) undoCredit(w http.ResponseWriter, r *request) error {
	var body reversalRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	id, by := r.PathValue("credit_id"), r.signature(body.Actor, body.Why)
	return a.changeCredit(w, r, http.StatusOK, func(ctx context.Context) (books.Allocated, error) { return a.books.UndoCredit(ctx, id, by) })
}

type creditRequest struct {
	AmountCents *int64  `json:"amount_cents"`
	CreditedOn  *string `json:"credited_on"`
	Reference   *string `json:"reference"`
	Actor       *string `json:"actor"`
	Why         *string `json:"why"`

	strictjson.Unknown

	creditedOn invoice.Date
}

func (r *creditRequest) Validate(found *strictjson.Errors) {
	found.OptionalInt("/amount_cents", r.AmountCents, books.MaxCents)
	var err error
	if r.creditedOn, err = invoice.ParseDate(value(r.CreditedOn)); err != nil {
		found.Add("/credited_on", "must be a date such as 2026-03-31")
	}
	requireWords(found, "/reference", r.Reference, books.MaxReference)
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// recordCredit is PUT /v1/findings/{finding_id}/credits.
func (a *api) recordCredit(w http.ResponseWriter, r *request) error {
	var body creditRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	n := store.NewCredit{
		FindingID: r.PathValue("finding_id"), Cents: value(body.AmountCents), Date: body.creditedOn, Reference: *body.Reference,
		Actor: by.Actor, Why: by.Why,
	}
	return a.changeCredit(w, r, http.StatusCreated, func(ctx context.Context) (books.Allocated, error) { return a.books.RecordCredit(ctx, n) })
}
