package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"waybill/internal/contract/problem"
	"waybill/internal/contract/strictjson"
	"waybill/outbox"
)

const accountsPath = "/v1/accounts"

type accountBody struct {
	Carrier         string              `json:"carrier"`
	State           outbox.AccountState `json:"state"`
	CarrierCode     string              `json:"carrier_code,omitzero"`
	PausedBy        string              `json:"paused_by,omitzero"`
	PauseReason     string              `json:"pause_reason,omitzero"`
	Since           time.Time           `json:"since,omitzero"`
	ThrottledUntil  time.Time           `json:"throttled_until,omitzero"`
	SpentTodayCents int64               `json:"spent_today_cents"`
	DailyLimitCents int64               `json:"daily_limit_cents,omitzero"`
	ReservedCents   int64               `json:"reserved_cents,omitzero"`
	LimitTimeZone   string              `json:"limit_time_zone,omitzero"`
	OtherSpend      []spendBody         `json:"spent_today_other_currencies,omitzero"`
}

type spendBody struct {
	Cents    int64  `json:"amount_cents"`
	Currency string `json:"currency"`
}

// accounts describes the named accounts. One that no worker has registered yet is active.
func (a *api) accounts(ctx context.Context, names ...string) ([]accountBody, error) {
	stored, listErr := a.outbox.Accounts().List(ctx)
	spend, err := a.outbox.Accounts().SpendToday(ctx)
	if err := cmp.Or(listErr, err); err != nil {
		return nil, fmt.Errorf("listing accounts: %w", err)
	}
	bodies := make([]accountBody, len(names))
	for i, name := range names {
		s := outbox.AccountStatus{State: outbox.AccountActive, LimitTimeZone: a.carriers.Settings(name).SpendTimeZone}
		if at := slices.IndexFunc(stored, func(s outbox.AccountStatus) bool { return s.Carrier == a.carriers.ID(name) }); at >= 0 {
			s = stored[at]
		}
		spent, others := spend[a.carriers.ID(name)].Split(a.carriers.Limits(name).Currency)
		bodies[i] = accountBody{
			Carrier: name, State: s.State, CarrierCode: s.CarrierCode, PausedBy: s.PausedBy, PauseReason: s.PauseReason,
			Since: value(s.Since).UTC(), ThrottledUntil: value(s.ThrottledUntil).UTC(),
			SpentTodayCents: spent, DailyLimitCents: s.DailyLimitCents,
			ReservedCents: s.ReservedCents,
		}
		for _, total := range others {
			bodies[i].OtherSpend = append(bodies[i].OtherSpend, spendBody(total))
		}
		if s.LimitTimeZone != "UTC" {
			bodies[i].LimitTimeZone = s.LimitTimeZone
		}
	}
	return bodies, nil
}

// listAccounts is GET /v1/accounts.
func (a *api) listAccounts(w http.ResponseWriter, r *request) error {
	accounts, err := a.accounts(r.Context(), a.carriers.Names()...)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string][]accountBody{"accounts": accounts})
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
	requireWords(found, "/why", r.Why, maxWhy)
}

// pauseAccount is PUT /v1/accounts/{carrier}/pause.
func (a *api) pauseAccount(w http.ResponseWriter, r *request) error {
	var body pauseRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	name, err := a.accountName(r)
	if err != nil {
		return err
	}
	change := a.outbox.Accounts().Resume
	if *body.On {
		change = a.outbox.Accounts().Pause
	}
	if err := change(r.Context(), a.carriers.ID(name), r.caller.ID+"/"+*body.Actor, *body.Why); err != nil {
		return fmt.Errorf("changing account %s: %w", name, err)
	}
	accounts, err := a.accounts(r.Context(), name)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, accounts[0])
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
	name, err := a.accountName(r)
	q := query{values: r.URL.Query(), err: err}
	limit := q.limit()
	if q.err != nil {
		return q.err
	}
	found, err := a.outbox.Accounts().UnreadableResponses(r.Context(), a.carriers.ID(name), limit)
	if err != nil {
		return fmt.Errorf("listing the unreadable responses of %s: %w", name, err)
	}
	bodies := make([]unreadableBody, len(found))
	for i, response := range found {
		response.At = response.At.UTC()
		bodies[i] = unreadableBody(response)
	}
	return writeJSON(w, http.StatusOK, map[string][]unreadableBody{"responses": bodies})
}

func (a *api) accountName(r *request) (string, error) {
	name := r.PathValue("carrier")
	if _, ok := a.carriers.Carrier(name); !ok {
		return "", problem.Refuse(problem.NotFound, "Account not found. Configured accounts: "+strings.Join(a.carriers.Names(), ", ")+".")
	}
	return name, nil
}
