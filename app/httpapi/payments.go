package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/carrier/invoice"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
	"waybill/reconcile/books"
)

type paymentBody struct {
	ID          int64         `json:"payment_id"`
	InvoiceID   string        `json:"invoice_id"`
	AmountCents int64         `json:"amount_cents"`
	Currency    string        `json:"currency"`
	PaidOn      string        `json:"paid_on"`
	Reference   string        `json:"reference"`
	Difference  bool          `json:"difference"`
	Actor       string        `json:"actor"`
	Why         string        `json:"why,omitzero"`
	RecordedAt  time.Time     `json:"recorded_at"`
	Reversal    *reversalBody `json:"reversal,omitzero"`
}

type reversalBody struct {
	Actor string `json:"actor"`
	Why   string `json:"why"`
}

func newPaymentBody(p books.Payment) paymentBody {
	return paymentBody{
		ID: p.ID, InvoiceID: p.InvoiceKey.ID(), AmountCents: p.Cents, Currency: p.Currency, PaidOn: p.PaidOn.String(),
		Reference: p.Reference, Difference: p.Difference, Actor: p.Actor, Why: p.Why, RecordedAt: p.RecordedAt.UTC(),
		Reversal: (*reversalBody)(p.Reversal),
	}
}

type paymentRequest struct {
	AmountCents *int64  `json:"amount_cents"`
	Currency    *string `json:"currency"`
	PaidOn      *string `json:"paid_on"`
	Reference   *string `json:"reference"`
	Difference  *bool   `json:"difference"`
	Overpay     *bool   `json:"overpay"`
	Early       *bool   `json:"early"`
	Actor       *string `json:"actor"`
	Why         *string `json:"why"`

	strictjson.Unknown

	paidOn invoice.Date
}

func (r *paymentRequest) Validate(found *strictjson.Errors) {
	if cents := value(r.AmountCents); cents == 0 || cents < -books.MaxCents || cents > books.MaxCents {
		found.Add("/amount_cents", "must be an amount in minor units from -10^15 to 10^15, other than 0")
	}
	if r.Currency != nil && len(*r.Currency) != 3 {
		found.Add("/currency", "must be an ISO 4217 code such as USD")
	}
	if r.PaidOn != nil {
		var err error
		if r.paidOn, err = invoice.ParseDate(*r.PaidOn); err != nil {
			found.Add("/paid_on", "must be a date such as 2026-03-31")
		}
	}
	if r.Reference != nil || !value(r.Difference) {
		requireWords(found, "/reference", r.Reference, books.MaxReference)
	}
	requireWords(found, "/actor", r.Actor, maxActor)
	if r.Why != nil || value(r.Difference) {
		requireNote(found, r.Why)
	}
}

// recordPayment is PUT /v1/invoices/{invoice_id}/payments.
func (a *api) recordPayment(w http.ResponseWriter, r *request) error {
	var body paymentRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	payment, created, err := a.books.Pay(r.Context(), books.NewPayment{
		InvoiceID: r.PathValue("invoice_id"), Cents: *body.AmountCents, Currency: value(body.Currency), PaidOn: body.paidOn,
		Reference: value(body.Reference), Difference: value(body.Difference), Overpay: value(body.Overpay), Early: value(body.Early),
		Signature: r.signature(body.Actor, body.Why),
	})
	switch {
	case err != nil:
		return paymentError(err)
	case created:
		return writeJSON(w, http.StatusCreated, newPaymentBody(payment))
	}
	return writeJSON(w, http.StatusOK, newPaymentBody(payment))
}

// paymentError points to each confirmation that a refused payment lacks.
func paymentError(err error) error {
	var missing strictjson.Errors
	if errors.Is(err, books.ErrOverpayment) {
		missing.Add("/overpay", "must be true to exceed the remaining balance")
	}
	if errors.Is(err, books.ErrEarlyPayment) {
		missing.Add("/early", fmt.Sprintf("must be true for a date more than %d days before the invoice's", books.MaxEarlyDays))
	}
	if len(missing) == 0 {
		return financeError(err)
	}
	refused := problem.Refuse(problem.InvalidRequest, sentence(err))
	refused.Document.Errors = missing
	return refused
}

type reversalRequest struct {
	Actor *string `json:"actor"`
	Why   *string `json:"why"`

	strictjson.Unknown
}

func (r *reversalRequest) Validate(found *strictjson.Errors) {
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// reversePayment is PUT /v1/payments/{payment_id}/reversal.
func (a *api) reversePayment(w http.ResponseWriter, r *request) error {
	var body reversalRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	payment, _, err := a.books.ReversePayment(r.Context(), r.pathNumber("payment_id"), r.signature(body.Actor, body.Why))
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, newPaymentBody(payment))
}
