package simserver

import (
	"cmp"
	"encoding/base64"
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"
)

func (s *Server) routeUPS() {
	s.mux.HandleFunc("POST /ups/security/v1/oauth/token", s.upsToken)
	for pattern, handle := range map[string]http.HandlerFunc{
		"POST /ups/api/shipments/v2409/ship":               s.upsBuy,
		"DELETE /ups/api/shipments/v2409/void/cancel/{id}": s.upsVoid,
		"POST /ups/api/labels/v1/recovery":                 s.upsRecover,
		"POST /ups/api/rating/v2409/{option}":              s.quoting(s.upsRates),
	} {
		s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if !s.honoured("ups", bearer(r)) {
				upsRefuse(w, http.StatusUnauthorized, "250002", "Invalid Authentication Information.")
				return
			}
			handle(w, r)
		})
	}
}

func (s *Server) upsToken(w http.ResponseWriter, r *http.Request) {
	g, err := readGrant(w, r, false)
	g.ClientID, g.ClientSecret, _ = r.BasicAuth()
	if err != nil || s.complaint(g) != "" {
		upsRefuse(w, http.StatusUnauthorized, "10401", "The client is invalid.")
		return
	}
	reply(w, http.StatusOK, object{"access_token": s.issue("ups", 4*time.Hour), "token_type": "Bearer", "expires_in": "14399"})
}

func upsRefuse(w http.ResponseWriter, status int, code, message string) {
	reply(w, status, object{"response": object{"errors": []object{{"code": code, "message": message}}}})
}

var (
	upsSuccess  = object{"Code": "1", "Description": "Success"}
	upsResponse = object{"ResponseStatus": upsSuccess}
	upsFormats  = map[string]format{"GIF": "png", "ZPL": "zpl"}
	upsServices = []string{"01", "02", "03", "07", "08", "11", "12", "13", "14", "54", "59", "65"}
)

var upsDialect = dialect{
	carrier: "ups",
	status:  http.StatusOK,
	name: func(r *record) {
		r.TrackingNo = fmt.Sprintf("1Z%s%010d", r.TrackingNo[len(r.TrackingNo)-6:], r.Seq)
		r.LabelID = r.TrackingNo
	},
	label: func(_ *http.Request, charge record) any { return upsShipmentOf(charge) },
	refuse: func(w http.ResponseWriter, f failure) {
		switch f {
		case undeliverable:
			upsRefuse(w, http.StatusBadRequest, "120202", "The ship-to address is invalid.")
		case tooMany:
			upsRefuse(w, http.StatusTooManyRequests, "10429", "Too many requests.")
		case timedOut:
			upsRefuse(w, http.StatusBadRequest, "20001", "General process failure.")
		case broken, otherOrder, alreadySold:
			upsRefuse(w, http.StatusInternalServerError, "20001", "General process failure.")
		}
	},
}

// upsReferences selects a shipment's references at either level.
const upsReferences = "[ReferenceNumber,Package.0.ReferenceNumber].0.#.Value"

func upsGrams(shipment gjson.Result) int64 {
	weight := shipment.Get("Package.0.PackageWeight")
	return grams(weight.Get("Weight").Float(), map[string]float64{"LBS": poundG, "KGS": 1000}[weight.Get("UnitOfMeasurement.Code").Str])
}

// upsError returns the code with which UPS refuses the shipment, or "".
func upsError(shipment gjson.Result) string {
	from, to := shipment.Get("ShipFrom.Address.CountryCode").Str, shipment.Get("ShipTo.Address.CountryCode").Str
	domestic := from == to && (from == "US" || from == "PR")
	has := func(path string) bool { return shipment.Get(path).Exists() }
	switch {
	case len(shipment.Get("Shipper.ShipperNumber").Str) != 6:
		return "120100"
	case !has("ShipTo.Name") || !has("ShipTo.Address.AddressLine.0"):
		return "120202"
	case !slices.Contains(upsServices, shipment.Get("Service.Code").Str):
		return "120500"
	case upsGrams(shipment) < 1 || upsGrams(shipment) > grams(150, poundG):
		return "120601"
	case domestic && has("ReferenceNumber"):
		return "120541"
	case !domestic && has("Package.0.ReferenceNumber"):
		return "120542"
	case from != to && !has("Description"):
		return "120512"
	case has("ReturnService") && !has("Package.0.Description"):
		return "120623"
	}
	return ""
}

func (s *Server) upsBuy(w http.ResponseWriter, r *http.Request) {
	body, err := readValue(w, r)
	shipment := gjson.GetBytes(body, "ShipmentRequest.Shipment")
	f := upsFormats[gjson.GetBytes(body, "ShipmentRequest.LabelSpecification.LabelImageFormat.Code").Str]
	if code := upsError(shipment); err != nil || f == "" || code != "" {
		upsRefuse(w, http.StatusBadRequest, cmp.Or(code, "10002"), "The request is not valid.")
		return
	}
	o := order{Reference: shipment.Get(upsReferences + "|0").Str, Service: shipment.Get("Service.Code").Str, WeightG: upsGrams(shipment), Format: f}
	s.sell(w, r, purchase{dialect: upsDialect, order: o, digest: digest(body), told: jsontext.Value(shipment.Raw)})
}

func upsMoney(cents int64, currency string) object {
	return object{"CurrencyCode": currency, "MonetaryValue": decimal(cents)}
}

func upsImage(charge record, f format) (code, content string) {
	if f == "zpl" {
		return "ZPL", base64.StdEncoding.EncodeToString(append([]byte("\n"), printZPL(charge)...)) // the line feed is recorded
	}
	return "GIF", base64.StdEncoding.EncodeToString(printSidewaysGIF(charge))
}

// upsShipmentOf shows the published price beside the negotiated one, which is what is charged.
func upsShipmentOf(charge record) object {
	code, content := upsImage(charge, charge.Order.Format)
	results := object{
		"ShipmentIdentificationNumber": charge.TrackingNo,
		"ShipmentCharges":              object{"TotalCharges": upsMoney(charge.AmountCents*5/4, charge.Currency)},
		"PackageResults": []object{{
			"TrackingNumber": charge.TrackingNo, "ShippingLabel": object{"ImageFormat": object{"Code": code}, "GraphicImage": content},
		}},
	}
	if gjson.GetBytes(charge.Told, "ShipmentRatingOptions.NegotiatedRatesIndicator").Exists() {
		results["NegotiatedRateCharges"] = object{"TotalCharge": upsMoney(charge.AmountCents, charge.Currency)}
	}
	if charge.Order.Customs {
		results["Form"] = object{"Code": "01", "Image": object{"ImageFormat": object{"Code": "PDF"}, "GraphicImage": invoiceBase64(charge)}}
	}
	return object{"ShipmentResponse": object{
		"Response":        object{"ResponseStatus": upsSuccess, "TransactionReference": object{"CustomerContext": charge.Reference}},
		"ShipmentResults": results,
	}}
}

func (s *Server) upsVoid(w http.ResponseWriter, r *http.Request) {
	s.pause(s.faults.latency())
	switch answer, err := s.giveBack(r.PathValue("id"), ""); {
	case err != nil:
		upsDialect.refuse(w, broken)
	case answer.Status == "":
		upsRefuse(w, http.StatusBadRequest, "190102", "No shipment was found within the void period.")
	case answer.Status != "voided":
		upsRefuse(w, http.StatusBadRequest, "190117", "The shipment has already been voided.")
	default:
		reply(w, http.StatusOK, object{"VoidShipmentResponse": object{"Response": upsResponse, "SummaryResult": object{"Status": upsSuccess}}})
	}
}

// upsRecover finds a label by its tracking number, or by its reference unless the mode is blind.
func (s *Server) upsRecover(w http.ResponseWriter, r *http.Request) {
	s.pause(s.faults.latency())
	body, _ := readValue(w, r) // an unreadable request finds nothing
	query := gjson.GetBytes(body, "LabelRecoveryRequest")
	var found []sale
	if charge, voided, ok := s.ledger.chargeByLabel(query.Get("TrackingNumber").Str); ok {
		found = []sale{{charge, voided}}
	} else if s.faults.show().Mode != Blind {
		charges, voided := s.ledger.chargesByReference(query.Get("ReferenceValues.ReferenceNumber.Value").Str)
		found = s.shown("ups", charges, voided)
	}
	switch {
	case len(found) == 0:
		upsRefuse(w, http.StatusBadRequest, "300007", "The shipment was not found, or is not processed yet.")
	case len(found) > 1:
		upsRefuse(w, http.StatusBadRequest, "300001", "Several shipments were found.")
	case found[0].voided:
		upsRefuse(w, http.StatusBadRequest, "300033", "The shipment has been voided.")
	default:
		code, content := upsImage(found[0].record, upsFormats[query.Get("LabelSpecification.LabelImageFormat.Code").Str])
		reply(w, http.StatusOK, object{"LabelRecoveryResponse": object{"Response": upsResponse, "LabelResults": []object{{
			"TrackingNumber": found[0].TrackingNo, "LabelImage": object{"LabelImageFormat": object{"Code": code}, "GraphicImage": content},
		}}}})
	}
}

func (s *Server) upsRates(body gjson.Result) object {
	shipment, services := body.Get("RateRequest.Shipment"), upsServices[:3]
	if code := shipment.Get("Service.Code").Str; code != "" {
		services = []string{code}
	} else if shipment.Get("ShipTo.Address.CountryCode").Str != "US" {
		services = upsServices
	}
	rated := quotes(services, upsGrams(shipment), func(service string, cents int64) object {
		return object{
			"Service": object{"Code": service}, "TotalCharges": upsMoney(cents*5/4, s.cfg.Currency),
			"NegotiatedRateCharges": object{"TotalCharge": upsMoney(cents, s.cfg.Currency)},
			"GuaranteedDelivery":    object{"BusinessDaysInTransit": strconv.Itoa(transitDays(service))},
		}
	})
	return object{"RateResponse": object{"Response": upsResponse, "RatedShipment": rated}}
}
