// Package native serves Waybill's own carrier protocol, which proto/connector/v1/openapi.yaml specifies.
package native

import (
	"encoding/json/jsontext"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

type server struct{ *core.Carrier }

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{c}
	wire.Routes{
		"GET /declaration":       s.declare,
		"POST /labels":           s.buy,
		"GET /labels":            s.find,
		"POST /labels/{id}/void": s.void,
		"POST /rates":            s.Rating(dialect.Failures, s.Quoting(s.rates)),

		"GET /labels/{id}/pieces": s.pieces,
		"POST /manifests":         s.manifest,
		"POST /manifests/search":  s.findManifests,
		"POST /tracking":          s.track,
	}.Require(s.authorized, refusal(http.StatusUnauthorized, "unauthenticated", "The token is missing or wrong.")).Register(mux)
}

func (s *server) authorized(r *http.Request) bool {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return s.Secret == "" || ok && s.ValidSecret(token)
}

var dialect = core.Dialect{
	Status: http.StatusCreated,
	Label:  func(_ *http.Request, charge ledger.Record) any { return newLabel(charge) },
	Failures: core.Failures{
		core.Undeliverable:  refusal(http.StatusUnprocessableEntity, "address_undeliverable", "No delivery to this address."),
		core.Refused:        refusal(http.StatusUnprocessableEntity, "refused", core.RefusedMessage),
		core.OutOfFunds:     refusal(http.StatusPaymentRequired, "out_of_funds", core.OutOfFundsMessage),
		core.AccountRefused: refusal(http.StatusForbidden, "account_suspended", core.AccountRefusedMessage),
		core.RateLimited:    refusal(http.StatusTooManyRequests, "rate_limited", "Too many requests."),
		core.TimedOut:       refusal(http.StatusGatewayTimeout, "timeout", "The carrier's system did not answer in time."),
		core.KeyMismatch:    refusal(http.StatusConflict, "key_mismatch", "The key was used with another body."),
		core.Outage:         refusal(http.StatusBadGateway, "carrier_unavailable", core.OutageMessage),
		core.Internal:       refusal(http.StatusInternalServerError, "internal", "Something went wrong."),
	},
}

func refusal(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, message) }
}

// outcomes holds what each status proves about a purchase.
var outcomes = map[int]string{
	http.StatusBadRequest: "rejected", http.StatusUnprocessableEntity: "rejected",
	http.StatusUnauthorized: "not_bought", http.StatusPaymentRequired: "not_bought",
	http.StatusForbidden: "not_bought", http.StatusTooManyRequests: "not_bought",
}

// refuse responds with an error, which states an outcome if its status proves one.
func refuse(w http.ResponseWriter, status int, code, message string) {
	wire.Reply(w, status, struct {
		Code    string `json:"code"`
		Message string `json:"message"`
		Outcome string `json:"outcome,omitzero"`
	}{code, message, outcomes[status]})
}

// readKey returns the idempotency key, or responds with an error.
func readKey(w http.ResponseWriter, r *http.Request) (key string, ok bool) {
	key = r.Header.Get("Idempotency-Key")
	if len(key) > 255 {
		refuse(w, http.StatusBadRequest, "invalid_key", "Idempotency-Key is longer than 255 characters.")
		return "", false
	}
	return key, true
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, wire.MaxBody))
	if err != nil {
		refuse(w, http.StatusBadRequest, "invalid_request", "The body could not be read.")
		return
	}
	o, err := parseOrder(body)
	if err != nil {
		refuse(w, http.StatusBadRequest, "invalid_request", err.Error())
		return
	}
	key, ok := readKey(w, r)
	if !ok {
		return
	}
	for _, escaped := range r.Header.Values("Label-Reference") {
		if text, err := url.PathUnescape(escaped); err == nil {
			o.Printed = append(o.Printed, text)
		}
	}
	o.Customs = gjson.GetBytes(o.Options, "customs").Exists()
	s.Sell(w, r, core.Purchase{Dialect: dialect, Order: o, Key: key, Digest: core.Digest(body)})
}

func (s *server) find(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	if s.Blind() {
		wire.Error(w, http.StatusNotFound, "not_found", "There is no look-up.")
		return
	}
	var labels []label
	charges := s.Ledger.ByReference(r.URL.Query().Get("reference"))
	for _, charge := range charges {
		if !s.Visible(charge) {
			continue
		}
		l := newLabel(charge)
		l.Status, l.ShipTo = "active", core.Recipient(charge)
		if charge.Voided {
			l.Status = "voided"
		}
		labels = append(labels, l)
	}
	wire.Reply(w, http.StatusOK, wire.Object{"labels": labels})
}

func (s *server) pieces(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	charge, found := s.ByLabel(dialect.Name, r.PathValue("id"))
	if !found {
		wire.Error(w, http.StatusNotFound, "not_found", "There is no such label.")
		return
	}
	wire.Reply(w, http.StatusOK, wire.Object{"pieces": newPieces(charge)})
}

func (s *server) void(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	key, ok := readKey(w, r)
	if !ok {
		return
	}
	switch s.Void(r.PathValue("id"), key) {
	case core.Voided:
		wire.Reply(w, http.StatusOK, jsontext.Value(`{"status":"voided"}`))
	case core.AlreadyVoided:
		wire.Reply(w, http.StatusOK, jsontext.Value(`{"status":"refused","code":"already_voided"}`))
	case core.NothingToRefund:
		wire.Reply(w, http.StatusOK, jsontext.Value(`{"status":"voided","code":"nothing_to_refund"}`))
	case core.VoidRefused, core.VoidBilled:
		wire.Reply(w, http.StatusOK, wire.Object{"status": "refused", "code": "label_used", "message": core.UsedMessage})
	case core.VoidLater: // A connector may relay its carrier's failure as a refusal.
		wire.Reply(w, http.StatusOK, wire.Object{"status": "refused", "code": "not_approved", "message": core.OutageMessage})
	case core.VoidNotFound:
		wire.Error(w, http.StatusNotFound, "not_found", "There is no such label.")
	case core.VoidKeyMismatch:
		wire.Error(w, http.StatusConflict, "key_mismatch", "The key was used for something else.")
	case core.VoidFailed:
		wire.Error(w, http.StatusInternalServerError, "internal", "The ledger could not be written.")
	}
}

func (s *server) rates(body gjson.Result) wire.Object {
	weights := []int64{body.Get("weight_g").Int()}
	if pieces := body.Get("pieces.#.weight_g").Array(); len(pieces) > 0 {
		weights = nil
		for _, weight := range pieces {
			weights = append(weights, weight.Int())
		}
	}
	return wire.Object{"rates": tariff.Quotes(services, weights, func(service string, cents int64) wire.Object {
		return wire.Object{"service": service, "cost_cents": cents, "currency": s.Currency, "delivery_days": tariff.TransitDays(service)}
	})}
}
