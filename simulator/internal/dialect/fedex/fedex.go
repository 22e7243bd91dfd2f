// Package fedex simulates the FedEx Ship, Rate, Close and Track APIs, version 1. They have no idempotency key
// and no lookup that proves absence.
package fedex

import (
	"net/http"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const (
	name          = "fedex"
	tokenLifetime = time.Hour - time.Second

	// trackingProject is the kind of token that a client id starting with "track" gets.
	trackingProject = "fedextrack"

	// transactionHeader holds the client's id for a call. Responses echo it, including errors.
	transactionHeader = "x-customer-transaction-id"
)

type server struct{ *core.Carrier }

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{c}
	mux.HandleFunc("POST /fedex/oauth/token", s.token)
	wire.Routes{
		"POST /fedex/ship/v1/shipments":       s.buy,
		"PUT /fedex/ship/v1/shipments/cancel": s.cancel,
		"POST /fedex/rate/v1/rates/quotes":    s.Rating(failures, s.rates),
		"PUT /fedex/ship/v1/endofday/{$}":     s.closeGround,
		"POST /fedex/ship/v1/endofday/{$}":    s.reprint,
	}.Require(s.HasBearer(name), unauthorized).Require(notFrom(trackingProject), forbidden).Register(mux)
	wire.Routes{
		"POST /fedex/track/v1/referencenumbers": s.track,
		"POST /fedex/track/v1/trackingnumbers":  s.trackNumbers,
	}.Require(s.HasBearer(trackingProject), unauthorized).Require(notFrom(name), forbidden).Register(mux)
}

// notFrom returns an access check that refuses the tokens of a project.
func notFrom(project string) func(*http.Request) bool {
	return func(r *http.Request) bool { return !strings.HasPrefix(wire.Bearer(r), project+"-") }
}

var dialect = core.Dialect{
	Name:      name,
	Status:    http.StatusOK,
	Label:     shipResponse,
	Failures:  failures,
	AssignIDs: core.TrackingNoAsID,
	Paths: &core.Paths{
		From:    "requestedShipment.[origin,shipper].0",
		To:      "requestedShipment.recipients.0",
		Address: "contact.personName contact.companyName address.streetLines.0 address.[streetLines.1,streetLines.2] address.city address.stateOrProvinceCode address.postalCode address.countryCode",
		Return:  "requestedShipment.shipper",
		Goods:   `requestedShipment.requestedPackageLineItems.0.packageSpecialServices.specialServiceTypes.#(!="SIGNATURE_OPTION")#`,
		Printed: "requestedShipment.requestedPackageLineItems.0.customerReferences.#.value",
		Customs: "requestedShipment.customsClearanceDetail",
	},
}

func (s *server) token(w http.ResponseWriter, r *http.Request) {
	g, err := core.ReadGrant(w, r, false)
	switch code := s.GrantError(g); {
	case err != nil:
		refuse(w, r, http.StatusBadRequest, "BAD.REQUEST.ERROR", "The form could not be read.")
	case code == "invalid_client":
		refuse(w, r, http.StatusUnauthorized, "NOT.AUTHORIZED.ERROR", "The given client credentials were not valid.")
	case code != "":
		refuse(w, r, http.StatusBadRequest, "BAD.REQUEST.ERROR", "The form is not complete.")
	default:
		project := name
		if strings.HasPrefix(g.ClientID, "track") {
			project = trackingProject
		}
		wire.Reply(w, http.StatusOK, struct {
			AccessToken string `json:"access_token"`
			TokenType   string `json:"token_type"`
			ExpiresIn   int64  `json:"expires_in"`
			Scope       string `json:"scope"`
		}{s.IssueToken(project, tokenLifetime), "bearer", int64(tokenLifetime.Seconds()), "CXS"})
	}
}

// storedRequest is an order with its transaction id.
type storedRequest struct {
	orderRequest
	Transaction string `json:"x-customer-transaction-id"`
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	var body orderRequest
	raw, err := wire.ReadJSON(w, r, &body)
	if err != nil {
		refuseInvalid(w, r, "body", err.Error())
		return
	}
	v := newView(raw, "recipients.0")
	field, message := body.validate()
	if field == "" {
		field, message = check(v, sharedRules, serviceRules, purchaseRules)
	}
	if field != "" {
		refuseInvalid(w, r, field, message)
		return
	}
	if v.needsHomeDelivery(v.service) {
		refuse(w, r, http.StatusBadRequest, "REQUESTEDSHIPMENT.SERVICETYPEANDADDRESS.MISMATCH", "This shipment qualifies for FedEx Home Delivery.")
		return
	}
	parcel := body.RequestedShipment.RequestedPackageLineItems[0]
	o := ledger.Order{
		Reference: r.Header.Get(transactionHeader),
		Service:   body.RequestedShipment.ServiceType,
		Format:    formats[body.RequestedShipment.LabelSpecification.ImageType],
	}
	// The manual of GoodsMart WMS reports that a PDF for PAPER_4X6 is a letter page with the label in one corner.
	stock := body.RequestedShipment.LabelSpecification.LabelStockType
	if strings.HasPrefix(stock, "PAPER_85X11") || stock == "PAPER_4X6" && o.Format == "pdf" {
		o.Paper = ledger.Letter
	}
	o.SetWeights(weights(body.RequestedShipment.RequestedPackageLineItems))
	for _, reference := range parcel.References {
		if reference.Type == "CUSTOMER_REFERENCE" {
			o.Reference = reference.Value
		}
	}
	d := dialectOf(r, o)
	d.StreetOnly = o.Service != groundEconomy
	s.Sell(w, r, core.Purchase{
		Dialect: d,
		Order:   o,
		Digest:  core.Digest(raw),
		Request: wire.Encode(storedRequest{body, r.Header.Get(transactionHeader)}),
	})
}

type cancelRequest struct {
	AccountNumber     account `json:"accountNumber"`
	EmailShipment     any     `json:"emailShipment"`
	SenderCountryCode string  `json:"senderCountryCode"`
	DeletionControl   string  `json:"deletionControl"`
	TrackingNumber    string  `json:"trackingNumber"`
}

type cancelResponse struct {
	CancelledShipment bool   `json:"cancelledShipment"`
	CancelledHistory  bool   `json:"cancelledHistory"`
	Message           string `json:"message"`
}

// cancel voids a label for the account that bought it. A second cancellation sets only cancelledHistory,
// and says why in its message.
func (s *server) cancel(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	var body cancelRequest
	if _, err := wire.ReadJSON(w, r, &body); err != nil {
		refuseInvalid(w, r, "body", err.Error())
		return
	}
	if body.DeletionControl != "" && body.DeletionControl != "DELETE_ALL_PACKAGES" {
		refuseInvalid(w, r, "deletionControl", "It must be DELETE_ALL_PACKAGES.")
		return
	}
	charge, found := s.ByLabel(name, body.TrackingNumber)
	if !found {
		refuse(w, r, http.StatusNotFound, "NOT.FOUND.ERROR", "The tracking number was not found.")
		return
	}
	if ledger.DecodeRequest[orderRequest](charge).AccountNumber != body.AccountNumber {
		refuse(w, r, http.StatusBadRequest, "SHIPMENT.USER.UNAUTHORIZED", "The shipment is not of this account.")
		return
	}
	switch s.Void(charge.LabelID, "") {
	case core.VoidFailed:
		failures[core.Internal](w, r)
	// Public clients quote these codes from FedEx's Ship-Common-ErrorMapping.json. The status is assumed, and so is
	// that an outage or a used label gets the first code.
	case core.VoidLater:
		refuse(w, r, http.StatusBadRequest, "SHIPMENT.CANCELEDWITHOUTPICKUP.FAILURE", core.OutageMessage)
	case core.VoidRefused:
		refuse(w, r, http.StatusBadRequest, "SHIPMENT.CANCELEDWITHOUTPICKUP.FAILURE", core.UsedMessage)
	case core.AlreadyVoided:
		refuse(w, r, http.StatusBadRequest, "MASTERTRACKINGID.TRACKINGNUMBER.CANCELLED", "Tracking number already cancelled.")
	default:
		reply(w, r, cancelResponse{CancelledShipment: true, CancelledHistory: true, Message: "Shipment is successfully cancelled"})
	}
}
