package fedex

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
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
			for _, no := range charge.TrackingNos() {
				results = append(results, trackResult(no, s.trackRow(no, body.Scans)))
			}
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

// trackNumbers shows up to 30 packages. A miss is a row with an error.
func (s *server) trackNumbers(w http.ResponseWriter, r *http.Request) {
	raw, _ := wire.ReadValue(w, r) // An unreadable request has no numbers.
	var numbers []string
	for _, no := range gjson.GetBytes(raw, "trackingInfo.#.trackingNumberInfo.trackingNumber").Array() {
		numbers = append(numbers, no.Str)
	}
	if len(numbers) == 0 || len(numbers) > 30 {
		refuseInvalid(w, r, "trackingInfo", "It must have 1 to 30 numbers.")
		return
	}
	parcels, ok := s.Track(w, r, dialect.WithFailure(core.AccountRefused, forbidden), numbers...)
	if !ok {
		return
	}
	var results []wire.Object
	for _, no := range numbers {
		row := wire.Object{"error": wire.Object{"code": "TRACKING.TRACKINGNUMBER.NOTFOUND", "message": "Tracking number cannot be found."}}
		if _, found := parcels[no]; found {
			row = s.trackRow(no, gjson.GetBytes(raw, "includeDetailedScans").Bool())
		}
		results = append(results, trackResult(no, row))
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

// trackRow describes a package. As in recorded responses, only Ground lists references. That an Express piece names
// its master and a Ground piece does not is inferred.
func (s *server) trackRow(trackingNo string, scans bool) wire.Object {
	charge, _ := s.Ledger.ByTracking(trackingNo)
	pieces := charge.TrackingNos()
	additional := wire.Object{"hasAssociatedShipments": len(pieces) > 1}
	if carrierCode(charge) == ground {
		additional["packageIdentifiers"] = []wire.Object{{"type": referenceType(charge), "values": []string{charge.Reference}}}
	} else if len(pieces) > 1 {
		additional["packageIdentifiers"] = []wire.Object{{"type": "STANDARD_MPS", "values": pieces[:1]}}
	}
	to := core.Recipient(charge)
	row := wire.Object{
		"additionalTrackingInfo": additional,
		"packageDetails":         wire.Object{"sequenceNumber": strconv.Itoa(slices.Index(pieces, trackingNo) + 1), "count": strconv.Itoa(len(pieces))},
		"recipientInformation":   wire.Object{"address": wire.Object{"city": to.City, "stateOrProvinceCode": to.State, "countryCode": to.Country}},
		"serviceDetail":          wire.Object{"type": charge.Order.Service},
		"dateAndTimes":           []wire.Object{{"type": "SHIP", "dateTime": shipDate(charge) + "T00:00:00-06:00"}},
	}
	parcel, _ := s.Parcel(name, trackingNo)
	addHistory(row, parcel, scans)
	return row
}

const ground = "FDXG"

func carrierCode(charge ledger.Record) string {
	if strings.Contains(charge.Order.Service, "GROUND") {
		return ground
	}
	if charge.Order.Service == groundEconomy {
		return "FXSP"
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
