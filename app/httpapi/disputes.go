package httpapi

import (
	"context"
	"net/http"

	"waybill/outbox/strictjson"
	"waybill/reconcile"
	"waybill/reconcile/books"
)

type disputesBody struct {
	Carrier         string  `json:"carrier"`
	Currency        string  `json:"currency"`
	Open            int64   `json:"open"`
	AwaitingCents   int64   `json:"awaiting_cents"`
	ByAge           ageBody `json:"awaiting_cents_by_age"`
	OldestDays      int     `json:"oldest_days"`
	RecoveredCents  int64   `json:"recovered_cents"`
	WrittenOffCents int64   `json:"written_off_cents"`
}

type ageBody struct {
	UpTo30 int64 `json:"days_0_30"`
	UpTo60 int64 `json:"days_31_60"`
	UpTo90 int64 `json:"days_61_90"`
	Over90 int64 `json:"days_over_90"`
}

// listDisputes is GET /v1/disputes.
func (a *api) listDisputes(w http.ResponseWriter, r *request) error {
	if _, err := readParameters(r.URL); err != nil {
		return err
	}
	all, err := a.books.Disputes(r.Context())
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string][]disputesBody{"disputes": bodies(all, func(d books.Disputes) disputesBody {
		return disputesBody{
			Carrier: d.Carrier, Currency: d.Currency, Open: d.Open, AwaitingCents: d.AwaitingCents,
			ByAge:      ageBody{d.ByAge[0], d.ByAge[1], d.ByAge[2], d.ByAge[3]},
			OldestDays: d.OldestDays, RecoveredCents: d.RecoveredCents, WrittenOffCents: d.WrittenOffCents,
		}
	})})
}

type disputeRequest struct {
	LineNo      *string `json:"line_no"`
	TrackingNo  *string `json:"tracking_no"`
	AmountCents *int64  `json:"amount_cents"`
	Replaces    *int64  `json:"replaces_cents"`
	Actor       *string `json:"actor"`
	Why         *string `json:"why"`

	strictjson.Unknown
}

func (r *disputeRequest) Validate(found *strictjson.Errors) {
	if value(r.LineNo) == "" && value(r.TrackingNo) == "" {
		found.Add("/line_no", "is required unless there is a tracking_no")
	}
	found.OptionalInt("/amount_cents", r.AmountCents, books.MaxCents)
	found.OptionalInt("/replaces_cents", r.Replaces, books.MaxCents)
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// disputeCharge is PUT /v1/invoices/{invoice_id}/disputes.
func (a *api) disputeCharge(w http.ResponseWriter, r *request) error {
	var body disputeRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	dispute := books.ChargeDispute{
		InvoiceID: r.PathValue("invoice_id"), LineNo: value(body.LineNo), TrackingNo: value(body.TrackingNo),
		Cents: value(body.AmountCents), Replaces: value(body.Replaces), Signature: r.signature(body.Actor, body.Why),
	}
	var f reconcile.Finding
	var changed bool
	err := a.evaluateChange(w, r, func(ctx context.Context) (err error) {
		f, changed, err = a.books.DisputeCharge(ctx, dispute)
		return err
	})
	switch {
	case err != nil:
		return err
	case changed:
		return writeJSON(w, http.StatusCreated, newFindingBody(f))
	}
	return writeJSON(w, http.StatusOK, newFindingBody(f))
}
