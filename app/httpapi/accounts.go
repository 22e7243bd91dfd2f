package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"time"
	"uuid"

	"waybill/order"
	"waybill/outbox/accountstate"
	"waybill/outbox/strictjson"
	"waybill/storage/audit"
)

const accountsPath = "/v1/accounts"

type accountBody struct {
	Carrier         string             `json:"carrier"`
	State           accountstate.State `json:"state"`
	CarrierCode     string             `json:"carrier_code,omitzero"`
	PausedBy        string             `json:"paused_by,omitzero"`
	PauseReason     string             `json:"pause_reason,omitzero"`
	Since           time.Time          `json:"since,omitzero"`
	ThrottledUntil  time.Time          `json:"throttled_until,omitzero"`
	SpentTodayCents int64              `json:"spent_today_cents"`
	DailyLimitCents int64              `json:"daily_limit_cents,omitzero"`
	ReservedCents   int64              `json:"reserved_cents,omitzero"`
	LimitTimeZone   string             `json:"limit_time_zone,omitzero"`
	OtherSpend      []spendBody        `json:"spent_today_other_currencies,omitzero"`
	Health          string             `json:"health"`
}

type spendBody struct {
	Cents    int64  `json:"amount_cents"`
	Currency string `json:"currency"`
}

func newAccountBody(a order.Account) accountBody {
	spent, others := a.Spend.Split(a.Currency)
	body := accountBody{
		Carrier: a.Name, State: a.State, Health: a.HealthState(), CarrierCode: a.CarrierCode, PausedBy: a.PausedBy, PauseReason: a.PauseReason,
		Since: value(a.Since).UTC(), ThrottledUntil: value(a.ThrottledUntil).UTC(),
		SpentTodayCents: spent, DailyLimitCents: a.DailyLimitCents, ReservedCents: a.ReservedCents,
	}
	for _, total := range others {
		body.OtherSpend = append(body.OtherSpend, spendBody(total))
	}
	if a.LimitTimeZone != "UTC" {
		body.LimitTimeZone = a.LimitTimeZone
	}
	return body
}

// listAccounts is GET /v1/accounts.
func (a *api) listAccounts(w http.ResponseWriter, r *request) error {
	accounts, err := a.core.Orders.Accounts(r.Context())
	if err != nil {
		return fmt.Errorf("listing accounts: %w", err)
	}
	return writeJSON(w, http.StatusOK, map[string][]accountBody{"accounts": bodies(accounts, newAccountBody)})
}

type pauseRequest struct {
	On    *bool   `json:"on"`
	Actor *string `json:"actor"`
	Why   *string `json:"why"`

	strictjson.Unknown
}

func (r *pauseRequest) Validate(found *strictjson.Errors) {
	if r.On == nil {
		found.Add("/on", "is required")
	}
	requireWords(found, "/actor", r.Actor, maxActor)
	requireWords(found, "/why", r.Why, audit.MaxReason)
}

// pauseAccount is PUT /v1/accounts/{carrier}/pause.
func (a *api) pauseAccount(w http.ResponseWriter, r *request) error {
	var body pauseRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	name, by := r.PathValue("carrier"), r.signature(body.Actor, body.Why)
	id, err := a.core.Orders.SetPause(r.Context(), order.PauseChange{Account: name, On: *body.On, Actor: by.Actor, Why: by.Why})
	if err != nil {
		return fmt.Errorf("changing an account: %w", err)
	}
	accounts, err := a.core.Orders.Accounts(r.Context())
	if err != nil {
		return fmt.Errorf("listing accounts: %w", err)
	}
	account := accounts[slices.IndexFunc(accounts, func(a order.Account) bool { return a.Carrier == id })]
	account.Name = name // The response repeats a former name.
	return writeJSON(w, http.StatusOK, newAccountBody(account))
}

type unreadableBody struct {
	At          time.Time `json:"at"`
	IntentID    uuid.UUID `json:"intent_id"`
	Code        string    `json:"code"`
	Status      int       `json:"status"`
	ContentType string    `json:"content_type"`
	Excerpt     string    `json:"excerpt"`
}

// listUnreadable is GET /v1/accounts/{carrier}/unreadable-responses.
func (a *api) listUnreadable(w http.ResponseWriter, r *request) error {
	account, err := a.core.Orders.Account(r.Context(), r.PathValue("carrier"))
	q := params{values: r.URL.Query(), err: err}
	limit := q.limit()
	if q.err != nil {
		return q.err
	}
	found, err := a.core.Orders.AccountRecords().UnreadableResponses(r.Context(), account.Carrier, limit)
	if err != nil {
		return fmt.Errorf("listing the unreadable responses of %s: %w", account.Name, err)
	}
	bodies := make([]unreadableBody, len(found))
	for i, response := range found {
		response.At = response.At.UTC()
		bodies[i] = unreadableBody(response)
	}
	return writeJSON(w, http.StatusOK, map[string][]unreadableBody{"responses": bodies})
}
