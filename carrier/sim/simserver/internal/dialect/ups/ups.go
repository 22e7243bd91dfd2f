// Package ups simulates the UPS Shipping and Rating APIs, version 2409, and tracking by reference.
package ups

import (
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"waybill/carrier/sim/simserver/internal/core"
	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/tariff"
	"waybill/carrier/sim/simserver/internal/wire"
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
		"POST /ups/api/rating/v2409/{option}":                 s.Quoting(s.rates),
	}.Require(s.HasBearer(name), unauthorized).Register(mux)
}

var dialect = core.Dialect{
	Name:       name,
	Status:     http.StatusOK,
	Label:      shipResponse,
	Failures:   failures,
	StreetOnly: true,
	AssignIDs: func(r *ledger.Record) {
		r.TrackingNo = fmt.Sprintf("1Z%s%010d", r.TrackingNo[len(r.TrackingNo)-6:], r.Seq)
		r.LabelID = r.TrackingNo
	},
	Paths: &core.Paths{
		From:    "ShipFrom",
		To:      "ShipTo",
		Address: "AttentionName Name Address.AddressLine.0 Address.AddressLine.1 Address.City Address.StateProvinceCode Address.PostalCode Address.CountryCode",
		Printed: referencesPath,
		Customs: "ShipmentServiceOptions.InternationalForms",
	},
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
	body, err := wire.ReadValue(w, r)
	shipment := gjson.GetBytes(body, "ShipmentRequest.Shipment")
	f := formats[gjson.GetBytes(body, "ShipmentRequest.LabelSpecification.LabelImageFormat.Code").Str]
	if code := errorCode(shipment); err != nil || f == "" || code != "" {
		refuse(w, http.StatusBadRequest, cmp.Or(code, "10002"), "The request is not valid.")
		return
	}
	o := ledger.Order{Reference: shipment.Get(referencesPath + "|0").Str, Service: shipment.Get("Service.Code").Str, WeightG: weightG(shipment), Format: f}
	s.Sell(w, r, core.Purchase{Dialect: dialect, Order: o, Digest: core.Digest(body), Request: jsontext.Value(shipment.Raw)})
}

func (s *server) void(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	switch s.Void(r.PathValue("id"), "") {
	case core.VoidFailed:
		failures[core.Internal](w, r)
	case core.VoidNotFound:
		refuse(w, http.StatusBadRequest, "190102", "No shipment was found within the void period.")
	case core.AlreadyVoided:
		refuse(w, http.StatusBadRequest, "190117", "The shipment has already been voided.")
	default:
		wire.Reply(w, http.StatusOK, wire.Object{"VoidShipmentResponse": wire.Object{"Response": successResponse, "SummaryResult": wire.Object{"Status": success}}})
	}
}

func (s *server) rates(body gjson.Result) wire.Object {
	shipment, offered := body.Get("RateRequest.Shipment"), services[:3]
	if code := shipment.Get("Service.Code").Str; code != "" {
		offered = []string{code}
	} else if shipment.Get("ShipTo.Address.CountryCode").Str != "US" {
		offered = services
	}
	rated := tariff.Quotes(offered, weightG(shipment), func(service string, cents int64) wire.Object {
		return wire.Object{
			"Service": wire.Object{"Code": service}, "TotalCharges": money(cents*5/4, s.Currency),
			"NegotiatedRateCharges": wire.Object{"TotalCharge": money(cents, s.Currency)},
			"GuaranteedDelivery":    wire.Object{"BusinessDaysInTransit": strconv.Itoa(tariff.TransitDays(service))},
		}
	})
	return wire.Object{"RateResponse": wire.Object{"Response": successResponse, "RatedShipment": rated}}
}
