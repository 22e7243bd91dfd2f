package httpapi

import (
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"strings"
	"unicode/utf8"
	"uuid"

	"waybill/app/apicore"
	"waybill/carrier"
	"waybill/order"
	"waybill/order/settlement"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/settle"
	"waybill/outbox/strictjson"
	"waybill/storage/audit"
)

// maxActor limits the name of the person who acts, in characters.
const maxActor = 64

// settleRequest is the body of POST /v1/intents/{intent_id}/settle: the decision, who made it and from what. Its
// form is part of the fingerprint, which counts for ever: members that come later are left out when absent.
type settleRequest struct {
	Verdict *strictjson.Keyword `json:"verdict,omitzero"`
	Actor   *string             `json:"actor,omitzero"`
	Why     *string             `json:"why,omitzero"`

	// The label that was bought, for that verdict only.
	Account        *string `json:"account,omitzero"`
	CarrierLabelID *string `json:"carrier_label_id,omitzero"`
	TrackingNo     *string `json:"tracking_no,omitzero"`
	Service        *string `json:"service,omitzero"`
	CostCents      *int64  `json:"cost_cents,omitzero"`
	Currency       *string `json:"currency,omitzero"`

	// Attempts are the intent's as they were read.
	Attempts *int64 `json:"attempts,omitzero"`

	// Carrier is the failover choice that sold the label.
	Carrier *string `json:"carrier,omitzero"`

	// CostUnknown replaces CostCents if the carrier has not stated the price.
	CostUnknown *bool `json:"cost_unknown,omitzero"`

	// OtherTrackingNos are those of a multi-piece label's pieces after the first.
	OtherTrackingNos []string `json:"other_tracking_nos,omitempty"`

	strictjson.Unknown
}

func (r *settleRequest) Validate(found *strictjson.Errors) {
	requireWords(found, "/actor", r.Actor, maxActor)
	requireWords(found, "/why", r.Why, audit.MaxReason)
	switch settle.Verdict(value(r.Verdict)) {
	case settle.Bought:
		found.OptionalInt("/attempts", r.Attempts, math.MaxInt32)
		r.validateLabel(found)
	case settle.TryAgain, settle.GiveUp:
		found.RequireInt("/attempts", r.Attempts, math.MaxInt32)
		if r.Carrier != nil || r.Account != nil || r.CarrierLabelID != nil || r.TrackingNo != nil || r.Service != nil || r.CostCents != nil || r.Currency != nil ||
			r.CostUnknown != nil || r.OtherTrackingNos != nil {
			found.Add("", "must not describe a label unless the verdict is bought")
		}
	default:
		found.Add("/verdict", strictjson.NotOneOf(string(value(r.Verdict)), "bought", "not_bought_try_again", "not_bought_give_up"))
	}
}

func (r *settleRequest) validateLabel(found *strictjson.Errors) {
	requireForm(found, "/account", r.Account, carriersName, "1 to 100 visible ASCII characters")
	requireForm(found, "/carrier_label_id", r.CarrierLabelID, carriersName, "1 to 100 visible ASCII characters")
	requireForm(found, "/tracking_no", r.TrackingNo, carriersName, "1 to 100 visible ASCII characters")
	if len(r.OtherTrackingNos) >= carrier.MaxPieces {
		found.Add("/other_tracking_nos", fmt.Sprintf("must have at most %d entries", carrier.MaxPieces-1))
	} else {
		for i := range r.OtherTrackingNos {
			requireForm(found, fmt.Sprint("/other_tracking_nos/", i), &r.OtherTrackingNos[i], pieceNumber, "1 to 100 letters, digits or hyphens")
		}
	}
	requireForm(found, "/service", r.Service, carriersName, "1 to 100 visible ASCII characters")
	requireForm(found, "/currency", r.Currency, currencyCode, "three capital letters, e.g. USD")
	switch {
	case value(r.CostUnknown) && r.CostCents != nil:
		found.Add("/cost_cents", "must be omitted if cost_unknown is true")
	case value(r.CostUnknown):
	case r.CostCents == nil || *r.CostCents < 0 || *r.CostCents > order.MaxCostCents:
		found.Add("/cost_cents", fmt.Sprintf("must be from 0 to %d", order.MaxCostCents))
	}
}

var (
	// carriersName is how carriers name accounts, labels and services; spaces may stand inside.
	carriersName = regexp.MustCompile(`^[!-~]([ -~]{0,98}[!-~])?$`)
	pieceNumber  = regexp.MustCompile(`^[A-Za-z0-9-]{1,100}$`)
	currencyCode = regexp.MustCompile(`^[A-Z]{3}$`)
)

func requireForm(found *strictjson.Errors, at string, text *string, form *regexp.Regexp, says string) {
	if !form.MatchString(value(text)) {
		found.Add(at, "must be "+says)
	}
}

// requireWords takes what can be kept as it is: evidence that was cut off is none.
func requireWords(found *strictjson.Errors, at string, text *string, most int) {
	words := value(text)
	if strings.TrimSpace(words) == "" || utf8.RuneCountInString(words) > most || carrier.Sanitise(words) != words {
		found.Add(at, fmt.Sprintf("must be 1 to %d characters on one line, without space around them, and at most 300 bytes", most))
	}
}

func (r *settleRequest) label() *carrier.Label {
	if settle.Verdict(value(r.Verdict)) != settle.Bought {
		return nil
	}
	return &carrier.Label{
		ID: value(r.CarrierLabelID), TrackingNo: value(r.TrackingNo), Service: value(r.Service),
		Cost: carrier.Money{Cents: value(r.CostCents), Currency: value(r.Currency)}, CostUnknown: value(r.CostUnknown),
	}
}

// fingerprint is the SHA-256 over method, path and the body, written in one way.
func (r *settleRequest) fingerprint(path string) [sha256.Size]byte {
	body, err := json.Marshal(r, json.Deterministic(true))
	if err != nil {
		panic(fmt.Sprintf("encoding a decoded settlement: %v", err)) // valid strings and integers only
	}
	return sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%s", http.MethodPost, path, body))
}

// settledBody is the answer to a settlement, and to every repeat of it.
type settledBody struct {
	IntentID string         `json:"intent_id"`
	Verdict  settle.Verdict `json:"verdict"`
	State    machine.State  `json:"state"`
	LabelID  string         `json:"label_id,omitzero"`
	Warnings []string       `json:"warnings,omitempty"`
}

// settle is POST /v1/intents/{intent_id}/settle: an operator decides what no call and no look-up can, about any
// caller's intent, once.
func (a *api) settle(w http.ResponseWriter, r *request, id uuid.UUID) error {
	r.intent = id
	key, err := idempotencyKey(r.Header, "this settlement, e.g. ticket-7")
	if err != nil {
		return err
	}
	var body settleRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	settled, err := a.settler.Settle(r.Context(), settlement.Request{
		Key: settle.Key{CallerID: r.caller.ID, Key: key, Fingerprint: body.fingerprint(intentsPath + "/" + id.String() + "/settle")},
		Settlement: settle.Settlement{
			IntentID: id, Verdict: settle.Verdict(value(body.Verdict)), Attempts: int(value(body.Attempts)), Actor: by.Actor, Why: by.Why,
			Carrier: value(body.Carrier), Account: value(body.Account), Label: body.label(), OtherPieces: strings.Join(body.OtherTrackingNos, " "),
		},
	})
	if err != nil {
		return settlementError(settled, err)
	}
	if settled.Replayed {
		w.Header().Set("Idempotent-Replayed", "true")
	}
	return writeJSON(w, http.StatusOK, settledBody{
		IntentID: settled.IntentID.String(), Verdict: settled.Verdict, State: settled.State(), LabelID: apicore.IDString(settled.LabelID),
		Warnings: settled.Warnings,
	})
}

// settlementError gives a refusal its code, and points to the field that caused it.
func settlementError(settled settle.Result, err error) error {
	switch {
	case errors.Is(err, settle.ErrKeyReused):
		refused := problem.Refuse(problem.IdempotencyKeyReused, "This key was used for a different settlement. Use a new key.")
		refused.Document.IntentID = settled.IntentID.String()
		return refused
	case errors.Is(err, settle.ErrNotSettleable):
		return problem.Refuse(problem.NotSettleable, err.Error())
	case errors.Is(err, settle.ErrLabelKnown):
		return apicore.InvalidField("/carrier_label_id", "must not be the label of another intent", err.Error())
	case errors.Is(err, settle.ErrPieces):
		return apicore.InvalidField("/other_tracking_nos", "must list the intent's pieces after the first", err.Error())
	case errors.Is(err, settle.ErrOtherAccount):
		return apicore.InvalidField("/account", "must be the account that was called", err.Error())
	}
	return fmt.Errorf("settling: %w", err)
}
