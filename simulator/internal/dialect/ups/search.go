package ups

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const dateLayout = "20060102"

// search returns the charges with a reference. An empty shipper number matches every account.
func (s *server) search(reference, shipper string) []ledger.Record {
	return slices.DeleteFunc(s.Search(name, reference), func(charge ledger.Record) bool {
		return shipper != "" && gjson.GetBytes(charge.Request, "Shipper.ShipperNumber").Str != shipper
	})
}

// recoverLabel finds a label by its tracking number or by its reference. Like UPS, it returns no
// commercial invoice and no high-value report for a printed label.
func (s *server) recoverLabel(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	body, _ := wire.ReadValue(w, r) // an unreadable request finds nothing
	query := gjson.GetBytes(body, "LabelRecoveryRequest")
	format := formats[query.Get("LabelSpecification.LabelImageFormat.Code").Str]
	var found []ledger.Record
	switch values := query.Get("ReferenceValues"); {
	case format != "zpl" && query.Get("LabelSpecification.LabelStockSize").Exists():
		refuse(w, http.StatusBadRequest, "9801050", "The label stock size is not allowed for this image type.")
		return
	case !values.Exists():
		if charge, ok := s.Ledger.ByTracking(query.Get("TrackingNumber").Str); ok && charge.Dialect == name {
			found = []ledger.Record{charge}
		}
	case s.SearchRefused():
		unauthorized(w, r)
		return
	default:
		found = s.search(values.Get("ReferenceNumber.Value").Str, values.Get("ShipperNumber").Str)
	}
	switch {
	case len(found) == 0:
		refuse(w, http.StatusBadRequest, "9801031", "The shipment was not found, or is not processed yet.")
	case len(found) > 1:
		refuse(w, http.StatusBadRequest, "300001", "Several shipments were found.")
	case found[0].Voided:
		refuse(w, http.StatusBadRequest, "9801040", "The shipment has been voided.")
	default:
		var labels []wire.Object
		for i, parcel := range found[0].Parcels() {
			labels = append(labels, wire.Object{"TrackingNumber": parcel.TrackingNo, "LabelImage": labelImage(parcel, i == 0, format, "LabelImageFormat")})
		}
		wire.Reply(w, http.StatusOK, wire.Object{"LabelRecoveryResponse": wire.Object{
			"Response": successResponse, "ShipmentIdentificationNumber": found[0].TrackingNo,
			"LabelResults": labels,
		}})
	}
}

// track searches by reference within a range of pickup dates, by default the past 14 days. A miss is a
// 200 with a warning.
func (s *server) track(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	query, reference, now := r.URL.Query(), r.PathValue("reference"), s.Now().UTC()
	from := cmp.Or(query.Get("fromPickUpDate"), now.AddDate(0, 0, -14).Format(dateLayout))
	to := cmp.Or(query.Get("toPickUpDate"), now.Format(dateLayout))
	switch {
	case s.SearchRefused():
		unauthorized(w, r)
		return
	case r.Header.Get("transId") == "" || r.Header.Get("transactionSrc") == "":
		refuse(w, http.StatusBadRequest, "TV0011", "The headers transId and transactionSrc are required.")
		return
	case !isDate(from) || !isDate(to):
		refuse(w, http.StatusBadRequest, "10002", "A pickup date is not valid.")
		return
	}
	var shipments []wire.Object
	for _, charge := range s.search(reference, query.Get("shipperNum")) {
		pickup := cmp.Or(gjson.GetBytes(charge.Request, "ShipmentDate").Str, charge.At.Format(dateLayout))
		if from <= pickup && pickup <= to {
			var packages []wire.Object
			for _, no := range charge.TrackingNos() {
				packages = append(packages, s.trackedPackage(no))
			}
			shipments = append(shipments, wire.Object{"inquiryNumber": charge.TrackingNo, "package": packages})
		}
	}
	replyTracking(w, reference, shipments)
}

// trackNumber shows one package.
func (s *server) trackNumber(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("transId") == "" || r.Header.Get("transactionSrc") == "" {
		refuse(w, http.StatusBadRequest, "TV0011", "The headers transId and transactionSrc are required.")
		return
	}
	number := r.PathValue("number")
	parcels, ok := s.Track(w, r, dialect.WithFailure(core.AccountRefused, unauthorized), number)
	if !ok {
		return
	}
	var shipments []wire.Object
	if len(parcels) > 0 {
		shipments = []wire.Object{{"inquiryNumber": number, "package": []wire.Object{s.trackedPackage(number)}}}
	}
	replyTracking(w, number, shipments)
}

func replyTracking(w http.ResponseWriter, inquiry string, shipments []wire.Object) {
	if len(shipments) == 0 {
		shipments = []wire.Object{{"inquiryNumber": inquiry, "warnings": []wire.Object{{"code": "TW0001", "message": "Tracking information was not found."}}}}
	}
	wire.Reply(w, http.StatusOK, wire.Object{"trackResponse": wire.Object{"shipment": shipments}})
}

func isDate(text string) bool {
	_, err := time.Parse(dateLayout, text)
	return err == nil
}

func (s *server) trackedPackage(trackingNo string) wire.Object {
	parcel, _ := s.Parcel(name, trackingNo)
	charge := parcel.Record
	level := "PACKAGE"
	if gjson.GetBytes(charge.Request, "ReferenceNumber").Exists() {
		level = "SHIPMENT"
	}
	var references []wire.Object
	for _, number := range gjson.GetBytes(charge.Request, referencesPath).Array() {
		references = append(references, wire.Object{"type": level, "number": number.Str})
	}
	to := core.Recipient(charge)
	tracked := wire.Object{
		"trackingNumber": charge.TrackingNo, "packageCount": gjson.GetBytes(charge.Request, "Package.#").Int(), "referenceNumber": references,
		"packageAddress": []wire.Object{{
			"type": "DESTINATION", "name": to.Company, "attentionName": to.Name,
			"address": wire.Object{"city": to.City, "stateProvince": to.State, "postalCode": to.PostalCode, "countryCode": to.Country},
		}},
	}
	addHistory(tracked, parcel)
	return tracked
}
