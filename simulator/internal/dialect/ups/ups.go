// Package ups simulates the UPS Shipping and Rating APIs, version 2409, and tracking.
package ups

import (
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const name = "ups"

type server struct{ *core.Carrier }

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{c}
	mux.HandleFunc("POST /ups/security/v1/oauth/token", s.token)
	wire.Routes{
		"POST /ups/api/shipments/v2409/ship":                  s.buy,
		"DELETE /ups/api/shipments/v2409/void/cancel/{id}":    s.void,
		"POST /ups/api/labels/v1/recovery":                    s.recoverLabel,
		"GET /ups/api/track/v1/reference/details/{reference}": s.track,
		"POST /ups/api/rating/v2409/{option}":                 s.Rating(failures, s.rates),
		"GET /ups/api/track/v1/details/{number}":              s.trackNumber,
	}.Require(s.HasBearer(name), unauthorized).Register(mux)
}

var dialect = core.Dialect{
	Name:      name,
	Status:    http.StatusOK,
	Label:     shipResponse,
	Failures:  failures,
	AssignIDs: assignIDs,
	Paths: &core.Paths{
		From:    "ShipFrom",
		To:      "ShipTo",
		Address: "AttentionName Name Address.AddressLine.0 Address.[AddressLine.1,AddressLine.2] Address.City Address.StateProvinceCode Address.PostalCode Address.CountryCode",
		Return:  "Shipper",
		Goods:   `Package.0.PackageServiceOptions.[DryIce.DryIceWeight.Weight,HazMatTypeCode]`,
		Printed: referencesPath,
		Customs: formsPath,
	},
}

func assignIDs(r *ledger.Record) {
	numbers := r.TrackingNos()
	for i, no := range numbers {
		numbers[i] = fmt.Sprintf("1Z%s%010d", no[len(no)-6:], r.Seq)
	}
	r.LabelID, r.TrackingNo, r.OtherPieces = numbers[0], numbers[0], strings.Join(numbers[1:], " ")
}

func (s *server) token(w http.ResponseWriter, r *http.Request) {
	g, err := core.ReadGrant(w, r, false)
	g.ClientID, g.ClientSecret, _ = r.BasicAuth()
	if err != nil || s.GrantError(g) != "" {
		refuse(w, http.StatusUnauthorized, "10401", "The client is invalid.")
		return
	}
	wire.Reply(w, http.StatusOK, wire.Object{"access_token": s.IssueToken(name, 4*time.Hour), "token_type": "Bearer", "expires_in": "14399"})
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	body, _ := wire.ReadValue(w, r) // an unreadable request has no label format
	sh := newShipment(gjson.GetBytes(body, "ShipmentRequest.Shipment"))
	f := formats[gjson.GetBytes(body, "ShipmentRequest.LabelSpecification.LabelImageFormat.Code").Str]
	if broken, ok := firstBroken([]rule{{f == "", "10002", "The request is not valid."}}, sh.countRules(), sh.forEachPackage(shipment.purchaseRules)); ok {
		refuse(w, http.StatusBadRequest, broken.code, broken.message)
		return
	}
	o := ledger.Order{Reference: sh.text(referencesPath + "|0"), Service: sh.text("Service.Code"), Format: f}
	o.SetWeights(sh.weights())
	d := dialectOf(r)
	d.StreetOnly, d.CustomsOptional = !wire.OneOf(o.Service, groundSaver), true
	s.Sell(w, r, core.Purchase{
		Dialect: d, Order: o, Digest: core.Digest(body), Request: jsontext.Value(sh.Raw),
		AdjustCents: sh.surcharge("PaymentInformation"),
	})
}

func (s *server) void(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	switch s.Void(r.PathValue("id"), "") {
	case core.VoidFailed:
		failures[core.Internal](w, r)
	case core.VoidNotFound:
		refuse(w, http.StatusBadRequest, "190102", "No shipment was found within the void period.")
	case core.VoidLater: // This code and the next are from UPS's error appendix.
		refuse(w, http.StatusBadRequest, "190001", "Void not available at this time")
	case core.VoidRefused:
		refuse(w, http.StatusBadRequest, "190103", "The Pickup Request associated with this shipment has already been completed")
	case core.AlreadyVoided:
		refuse(w, http.StatusBadRequest, "190117", "The shipment has already been voided.")
	default:
		wire.Reply(w, http.StatusOK, wire.Object{"VoidShipmentResponse": wire.Object{"Response": successResponse, "SummaryResult": wire.Object{"Status": success}}})
	}
}
