// Package shipengine simulates the ShipEngine API, version 1. A shipment is created first and then
// bought. There is no idempotency key.
package shipengine

import (
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"sync"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

const name = "shipengine"

type server struct {
	*core.Carrier

	mu         sync.Mutex
	prepared   map[string]shipment // by shipment id
	byExternal map[string]string   // external id to shipment id
}

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{Carrier: c, prepared: map[string]shipment{}, byExternal: map[string]string{}}
	ledger.Restore(c.Prepared, name, s.addLocked)
	wire.Routes{
		"POST /shipengine/v1/rates":                               s.Rating(ratingFailures, s.Quoting(s.rates)),
		"POST /shipengine/v1/shipments":                           s.create,
		"GET /shipengine/v1/shipments/{id}":                       s.show,
		"GET /shipengine/v1/shipments/external_shipment_id/{ext}": s.show,
		"POST /shipengine/v1/labels/shipment/{id}":                s.buy,
		"GET /shipengine/v1/labels":                               s.list,
		"GET /shipengine/v1/labels/{label}":                       s.showLabel,
		"GET /shipengine/v1/labels/external_shipment_id/{ext}":    s.showLabel,
		"PUT /shipengine/v1/labels/{label}/void":                  s.void,
		"PUT /shipengine/v1/shipments/{id}":                       s.update,
		"GET /shipengine/v1/carriers":                             s.carriers,
		"POST /shipengine/v1/manifests":                           s.createManifest,
		"GET /shipengine/v1/manifests":                            s.listManifests,
		"GET /shipengine/v1/manifests/requests/{id}":              s.showManifestRequest,
		"GET /shipengine/v1/labels/{label}/{part}":                s.trackLabel,
		"GET /shipengine/v1/tracking":                             s.trackNumber,
		"/shipengine/v1/":                                         notFound,
	}.Require(s.sandboxLimit()).Require(s.authorized, unauthorized).Register(mux)
	mux.HandleFunc("GET /shipengine/v1/downloads/{file}", s.ServeFile)
}

func (s *server) authorized(r *http.Request) bool { return s.ValidSecret(r.Header.Get("API-Key")) }

// dialect embeds the document in the response if inline is true, and links to it otherwise.
func dialect(inline bool) core.Dialect {
	return core.Dialect{
		Name:      name,
		Status:    http.StatusOK,
		Label:     func(r *http.Request, charge ledger.Record) any { return newLabel(r, charge, inline) },
		Failures:  failures,
		AssignIDs: core.NumericID("se-"),
		Paths: &core.Paths{
			From:    "Shipment.ship_from",
			To:      "Shipment.ship_to",
			Address: "name company_name address_line1 address_line2 city_locality state_province postal_code country_code",
			Return:  "Shipment.return_to",
			Goods:   `Shipment.advanced_options.[dangerous_goods,dry_ice_weight.value,contains_alcohol]`,
			Printed: "Shipment.packages.0.label_messages.[reference1,reference2]",
			Customs: "Shipment.customs",
		},
	}
}

type storedRequest struct {
	Shipment shipment
	Layout   string
}

// buy buys a label for a shipment. ShipEngine documents no limit, so a shipment can be bought again.
func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	var body struct {
		ValidateAddress   string         `json:"validate_address"`
		LabelLayout       string         `json:"label_layout"`
		LabelFormat       string         `json:"label_format"`
		LabelDownloadType string         `json:"label_download_type"`
		DisplayScheme     string         `json:"display_scheme"`
		TestLabel         bool           `json:"test_label"`
		LabelImageID      jsontext.Value `json:"label_image_id"`
	}
	raw, err := wire.ReadJSON(w, r, &body)
	f := map[string]ledger.Format{"": "pdf", "pdf": "pdf", "png": "png", "zpl": "zpl"}[body.LabelFormat]
	sh, ok := s.find(r)
	switch {
	case err != nil:
		refuseInvalid(w, "body", err.Error())
	case f == "":
		refuseInvalid(w, "label_format", "It must be pdf, png or zpl.")
	case f != "pdf" && body.LabelLayout == "letter":
		refuseInvalid(w, "label_layout", "letter is supported only for pdf.")
	case !slices.Contains([]string{"", "url", "inline"}, body.LabelDownloadType):
		refuseInvalid(w, "label_download_type", "It must be url or inline.")
	case !ok:
		notFound(w, r)
	default:
		s.Sell(w, r, core.Purchase{
			Dialect:  dialect(body.LabelDownloadType == "inline"),
			Order:    sh.ledgerOrder(f, body.LabelLayout),
			Digest:   core.Digest(append(raw, sh.ShipmentID...)),
			RemoteID: sh.ShipmentID,
			Request:  wire.Encode(storedRequest{sh, body.LabelLayout}),
		})
	}
}

// void reports a refusal as status 200 with approved set to false.
func (s *server) void(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	charge, ok := s.ByLabel(name, r.PathValue("label"))
	if !ok {
		notFound(w, r)
		return
	}
	type voidResponse struct {
		Approved   bool    `json:"approved"`
		Message    string  `json:"message"`
		ReasonCode *string `json:"reason_code"`
	}
	switch s.Void(charge.LabelID, "") {
	case core.VoidFailed:
		failures[core.Internal](w, r)
	case core.VoidLater: // The specification lists both reason codes. That an outage gets this one is assumed.
		wire.Reply(w, http.StatusOK, voidResponse{Message: core.OutageMessage, ReasonCode: new("unknown")})
	case core.VoidRefused:
		wire.Reply(w, http.StatusOK, voidResponse{Message: core.UsedMessage, ReasonCode: new("label_already_used")})
	case core.Voided:
		wire.Reply(w, http.StatusOK, voidResponse{Approved: true, Message: "This label has been voided."})
	default:
		wire.Reply(w, http.StatusOK, voidResponse{Message: "The label was voided before.", ReasonCode: new("label_already_voided")})
	}
}

// carriers lists the account's carriers. Clients use it as a probe.
func (s *server) carriers(w http.ResponseWriter, _ *http.Request) {
	s.Delay()
	type carrier struct {
		ID            string `json:"carrier_id"`
		Code          string `json:"carrier_code"`
		AccountNumber string `json:"account_number"`
	}
	wire.Reply(w, http.StatusOK, struct {
		Carriers  []carrier  `json:"carriers"`
		RequestID string     `json:"request_id"`
		Errors    []apiError `json:"errors"`
	}{Carriers: []carrier{{"se-123890", "stamps_com", s.Account}}, RequestID: requestID})
}

func (s *server) rates(body gjson.Result) wire.Object {
	var weights []int64
	for _, weight := range body.Get("shipment.packages.#.weight").Array() {
		weights = append(weights, wire.Grams(weight.Get("value").Float(), weightUnits[weight.Get("unit").Str]))
	}
	cost := func(cents int64) money { return newMoney(cents, s.Currency) }
	return wire.Object{"rate_response": wire.Object{"rates": tariff.Quotes(services, weights, func(service string, cents int64) wire.Object {
		return wire.Object{
			"service_code": service, "delivery_days": tariff.TransitDays(service),
			"estimated_delivery_date": tariff.Arrival(service, s.Now()).Format("2006-01-02T00:00:00Z"),
			"shipping_amount":         cost(cents - 45), "other_amount": cost(45), "insurance_amount": cost(0), "confirmation_amount": cost(0),
		}
	})}}
}
