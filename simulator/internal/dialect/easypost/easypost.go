// Package easypost simulates the EasyPost API, version 2. A shipment is created first and can then be
// bought once. There is no idempotency key.
package easypost

import (
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"sync"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const name = "easypost"

type server struct {
	*core.Carrier

	mu          sync.Mutex
	prepared    map[string]shipment // by id, as created
	byReference map[string][]string
	ids         []string // oldest first

	orders   map[string]order  // by id and by reference, as created
	orderOf  map[string]string // order ids by the ids of their shipments
	refunded map[string]bool   // the refunded shipments of orders
}

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{Carrier: c, prepared: map[string]shipment{}, byReference: map[string][]string{}}
	s.orders, s.orderOf, s.refunded = map[string]order{}, map[string]string{}, map[string]bool{}
	ledger.Restore(c.Prepared, name, s.add)
	ledger.Restore(c.Prepared, orderSection, s.addOrder)
	ledger.Restore(c.Prepared, refundSection, func(id string) { s.refunded[id] = true })
	wire.Routes{
		"POST /easypost/v2/shipments":             s.create,
		"GET /easypost/v2/shipments":              s.list,
		"GET /easypost/v2/shipments/{id}":         s.show,
		"POST /easypost/v2/shipments/{id}/buy":    s.buy,
		"POST /easypost/v2/shipments/{id}/refund": s.refund,
		"GET /easypost/v2/shipments/{id}/label":   s.convert,
		"POST /easypost/v2/orders":                s.createOrder,
		"GET /easypost/v2/orders/{id}":            s.showOrder,
		"POST /easypost/v2/orders/{id}/buy":       s.buyOrder,
		"POST /easypost/v2/scan_forms":            s.createForm,
		"GET /easypost/v2/scan_forms":             s.listForms,
		"GET /easypost/v2/scan_forms/{id}":        s.showForm,
		"POST /easypost/v2/trackers/batch":        s.trackers,
		"/easypost/v2/":                           notFound,
	}.Require(s.authorized, refusal(http.StatusUnauthorized, "APIKEY.INACTIVE", "This api key is not active.")).Register(mux)
	mux.HandleFunc("GET /easypost/files/{file}", s.file)
}

// authorized checks the API key, which is the basic authentication user with an empty password.
func (s *server) authorized(r *http.Request) bool {
	user, password, _ := r.BasicAuth()
	return s.Secret == "" || s.ValidSecret(user) && password == ""
}

func dialect(status int) core.Dialect {
	return core.Dialect{
		Name:     name,
		Status:   status,
		Label:    func(r *http.Request, charge ledger.Record) any { return purchased(r, charge) },
		Failures: failures,
		Paths: &core.Paths{
			From:    "from_address",
			To:      "to_address",
			Address: "name company street1 street2 city state zip country",
			Return:  "return_address",
			Goods:   `options.[hazmat,dry_ice_weight,alcohol]`,
			Printed: "options.[print_custom_1,print_custom_2]",
			Customs: "customs_info",

			Unchecked: "options.address_validation_level",
		},
	}
}

// create stores and rates a shipment, which is free. If the request names a service, it also buys it.
func (s *server) create(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength < 0 {
		refuse(w, http.StatusLengthRequired, "BAD_REQUEST", "The length of the body must be announced.")
		return
	}
	var body orderRequest
	raw, err := wire.ReadJSON(w, r, &body)
	if err != nil {
		refuseInvalid(w, "shipment", err.Error())
		return
	}
	// A shipment without a reference is taken for a request for rates, because an order always has one.
	ratesOnly := body.Shipment != nil && body.Shipment.Reference == "" && body.Shipment.Service == ""
	if field, message := body.validate(ratesOnly); field != "" {
		refuse(w, http.StatusUnprocessableEntity, "PARAMETER.REQUIRED", "Missing or invalid parameter.",
			fieldError{Field: field, Message: message})
		return
	}
	sh := s.newShipment(r, body)
	if body.Shipment.Service == "" {
		s.Delay()
		sh.Rates, sh.Messages = s.injectOutage(sh.ToAddress, sh.Rates)
		s.add(sh)
		s.Prepared.Save(name, sh)
		wire.Reply(w, http.StatusCreated, sh)
		return
	}
	i := slices.IndexFunc(sh.Rates, func(r shipmentRate) bool { return r.Service == body.Shipment.Service })
	if i < 0 {
		refuse(w, http.StatusUnprocessableEntity, "SHIPMENT.INVALID_PARAMS", "The service is not offered.")
		return
	}
	s.sell(w, r, http.StatusCreated, sh, sh.Rates[i], core.Digest(raw))
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Rate        *chosenRate    `json:"rate"`
		Insurance   jsontext.Value `json:"insurance"`
		EndShipper  string         `json:"end_shipper"`
		LabelFormat string         `json:"label_format"`
	}
	raw, err := wire.ReadJSON(w, r, &body)
	sh, _ := s.findPrepared(r.PathValue("id"))
	switch {
	case err != nil:
		refuseInvalid(w, "body", err.Error())
	case body.Rate == nil || body.Rate.ID == "":
		refuse(w, http.StatusUnprocessableEntity, "PARAMETER.REQUIRED", "Missing required parameter.",
			fieldError{Field: "rate", Message: "cannot be blank"})
	case len(s.Ledger.ByRemoteID(r.PathValue("id"))) > 0:
		failures[core.AlreadySold](w, r)
	default:
		if i := slices.IndexFunc(sh.Rates, func(r shipmentRate) bool { return r.ID == body.Rate.ID }); i >= 0 {
			s.sell(w, r, http.StatusOK, sh, sh.Rates[i], core.Digest(raw))
		} else {
			notFound(w, r)
		}
	}
}

func (s *server) sell(w http.ResponseWriter, r *http.Request, status int, sh shipment, rate shipmentRate, digest string) {
	sh.SelectedRate = &rate
	s.Sell(w, r, core.Purchase{
		Dialect:  dialect(status),
		Order:    sh.ledgerOrder(rate.Service),
		Digest:   digest,
		RemoteID: sh.ID,
		Once:     true,
		Request:  wire.Encode(sh),
	})
}

// refund responds "submitted" the first time and "refunded" afterwards.
func (s *server) refund(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	id := r.PathValue("id")
	if charge, ok := s.orderCharge(id); ok {
		s.refundPiece(w, r, charge, id)
		return
	}
	charges := s.Ledger.ByRemoteID(id)
	if len(charges) == 0 {
		if _, ok := s.findPrepared(id); ok {
			refuse(w, http.StatusUnprocessableEntity, "SHIPMENT.REFUND.UNAVAILABLE", "No postage was bought for this shipment.")
			return
		}
		notFound(w, r)
		return
	}
	s.replyToRefund(w, r, s.Void(charges[0].LabelID, ""), purchased(r, charges[0]))
}

func (s *server) replyToRefund(w http.ResponseWriter, r *http.Request, result core.VoidResult, shown shipment) {
	switch result {
	case core.VoidFailed:
		failures[core.Internal](w, r)
		return
	case core.VoidLater: // The code is in EasyPost's list of errors. That an outage gets it is assumed.
		refuse(w, http.StatusUnprocessableEntity, "SHIPMENT.REFUND.FAILURE", core.OutageMessage)
		return
	case core.VoidRefused: // Public clients quote this response.
		refuse(w, http.StatusUnprocessableEntity, "SHIPMENT.REFUND.UNAVAILABLE", "Unable to request refund. The parcel has been shipped.")
		return
	case core.NothingToRefund, core.VoidBilled: // https://docs.easypost.com/docs/shipping-refund
		shown = s.withTracker(shown)
		shown.RefundStatus = new("not_applicable")
	case core.Voided:
		shown.RefundStatus = new("submitted")
	default:
		shown.RefundStatus = new("refunded")
	}
	wire.Reply(w, http.StatusOK, shown)
}

// file serves a document. EasyPost's files are on a third-party host, which must not get the API key.
func (s *server) file(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != "" {
		http.Error(w, "Unsupported Authorization Type", http.StatusBadRequest)
		return
	}
	s.ServeFile(w, r)
}
