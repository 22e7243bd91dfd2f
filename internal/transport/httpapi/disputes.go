package httpapi

import (
	"net/http"

	"waybill/internal/finance"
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
	return writeJSON(w, http.StatusOK, map[string][]disputesBody{"disputes": bodies(all, func(d finance.Disputes) disputesBody {
		return disputesBody{
			Carrier: d.Carrier, Currency: d.Currency, Open: d.Open, AwaitingCents: d.AwaitingCents,
			ByAge:      ageBody{d.ByAge[0], d.ByAge[1], d.ByAge[2], d.ByAge[3]},
			OldestDays: d.OldestDays, RecoveredCents: d.RecoveredCents, WrittenOffCents: d.WrittenOffCents,
		}
	})})
}
