package fedex

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/wire"
)

const maxSearchRange = 30 * 24 * time.Hour

// referenceQuery is the referencesInformation of POST /track/v1/referencenumbers.
type referenceQuery struct {
	Type        string `json:"type"`
	Value       string `json:"value"`
	Account     string `json:"accountNumber"`
	CarrierCode string `json:"carrierCode"`
	Country     string `json:"destinationCountryCode"`
	PostalCode  string `json:"destinationPostalCode"`
	Begin       string `json:"shipDateBegin"`

	// FedEx's schema and its example name the end date differently. The simulator requires both.
	End     string `json:"shipDateEnd"`
	EndDate string `json:"shipDateEndDate"`
}

// invalid returns FedEx's error code for an invalid query, or "".
func (q referenceQuery) invalid() string {
	begin, beginErr := time.Parse(time.DateOnly, q.Begin)
	end, endErr := time.Parse(time.DateOnly, q.End)
	switch {
	case q.Value == "":
		return "TRACKING.REFERENCEVALUE.EMPTY"
	case q.Account == "" && (q.Country == "" || wire.LacksPostalCode(q.Country, q.PostalCode)):
		return "TRACKING.REFERENCEDATA.INCOMPLETE"
	case beginErr != nil:
		return "TRACKING.SHIPDATEBEGIN.INVALID"
	case endErr != nil || q.End != q.EndDate:
		return "TRACKING.SHIPDATEEND.INVALID"
	case end.Before(begin) || end.Sub(begin) > maxSearchRange:
		return "TRACKING.SHIPDATERANGE.ERROR"
	}
	return ""
}

func (q referenceQuery) selects(charge ledger.Record) bool {
	order, to, date := ledger.DecodeRequest[orderRequest](charge), charge.Order.ShipTo, shipDate(charge)
	return q.Type == referenceType(charge) && q.Begin <= date && date <= q.End &&
		slices.Contains([]string{"", order.AccountNumber.Value}, q.Account) &&
		slices.Contains([]string{"", carrierCode(charge)}, q.CarrierCode) &&
		slices.Contains([]string{"", to.Country}, q.Country) && slices.Contains([]string{"", to.PostalCode}, q.PostalCode)
}

// track lists the live and cancelled labels with a reference. Without an account number, it does not name
// several matches.
func (s *server) track(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	if s.SearchRefused() {
		forbidden(w, r)
		return
	}
	var body struct {
		Query referenceQuery `json:"referencesInformation"`
		Scans bool           `json:"includeDetailedScans"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil {
		refuseInvalid(w, r, "body", err.Error())
		return
	}
	q := body.Query
	if code := q.invalid(); code != "" {
		refuse(w, r, http.StatusBadRequest, code, "The search is not valid.")
		return
	}
	var results []wire.Object
	for _, charge := range s.Search(name, q.Value) {
		if q.selects(charge) {
			results = append(results, trackResult(charge.TrackingNo, trackRow(charge, body.Scans)))
		}
	}
	switch {
	case len(results) == 0:
		results = trackError(q, "TRACKING.REFERENCENUMBER.NOTFOUND", "Reference number cannot be found.")
	case len(results) > 1 && q.Account == "":
		results = trackError(q, "TRACKING.DATA.NOTUNIQUE", "A unique match was not found.")
	}
	reply(w, r, wire.Object{"completeTrackResults": results})
}

// trackError is a row with an error. Like FedEx's, it has the reference in place of a tracking number.
func trackError(q referenceQuery, code, message string) []wire.Object {
	return []wire.Object{trackResult(q.Value, wire.Object{"error": wire.Object{"code": code, "message": message}})}
}

func trackResult(number string, row wire.Object) wire.Object {
	row["trackingNumberInfo"] = wire.Object{"trackingNumber": number}
	return wire.Object{"trackingNumber": number, "trackResults": []wire.Object{row}}
}

// trackRow describes a label that has not been scanned. As in recorded responses, only Ground lists references.
func trackRow(charge ledger.Record, scans bool) wire.Object {
	status := wire.Object{"code": "OC", "derivedCode": "IN", "description": "Shipment information sent to FedEx"}
	events := []wire.Object{{"eventType": "OC", "derivedStatusCode": "IN", "date": charge.At.Format(time.RFC3339)}}
	if charge.Voided {
		status = wire.Object{"code": "CA", "derivedCode": "CA", "description": "Shipment cancelled by sender"}
		events = slices.Insert(events, 0, wire.Object{"eventType": "CA", "derivedStatusCode": "CA"})
	}
	additional := wire.Object{"hasAssociatedShipments": false}
	if carrierCode(charge) == ground {
		additional["packageIdentifiers"] = []wire.Object{{"type": referenceType(charge), "values": []string{charge.Reference}}}
	}
	row := wire.Object{
		"additionalTrackingInfo": additional,
		"latestStatusDetail":     status,
		"recipientInformation":   wire.Object{"address": wire.Object{"countryCode": charge.Order.ShipTo.Country}},
		"serviceDetail":          wire.Object{"type": charge.Order.Service},
		"dateAndTimes":           []wire.Object{{"type": "SHIP", "dateTime": shipDate(charge) + "T00:00:00-06:00"}},
	}
	if scans {
		row["scanEvents"] = events
	}
	return row
}

const ground = "FDXG"

func carrierCode(charge ledger.Record) string {
	if strings.Contains(charge.Order.Service, "GROUND") {
		return ground
	}
	return "FDXE"
}

// referenceType is the type under which tracking files the customer reference. For Express it is inferred.
func referenceType(charge ledger.Record) string {
	if carrierCode(charge) == ground {
		return "CUSTOMER_REFERENCE"
	}
	return "SHIPPER_REFERENCE"
}

// shipDate is the requested date, or the day of the purchase if that is later.
func shipDate(charge ledger.Record) string {
	return max(ledger.DecodeRequest[orderRequest](charge).RequestedShipment.ShipDatestamp, wire.Date(charge.At))
}
