package usps

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"waybill/carrier/sim/simserver/internal/core"
	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/render"
	"waybill/carrier/sim/simserver/internal/wire"
)

type scanFormRequest struct {
	ImageInfo   map[string]string `json:"imageInfo"`
	MailingDate string            `json:"mailingDate"`
	Overwrite   bool              `json:"overwriteMailingDate"`
	EntryZIP    string            `json:"entryFacilityZIPCode"`
	Facility    string            `json:"destinationEntryFacilityType"`
	From        map[string]string `json:"fromAddress"`
	Shipment    struct {
		TrackingNumbers []string `json:"trackingNumbers"`
	} `json:"shipment"`
}

// scanForm refuses a request for its first ineligible label. USPS does not say whether it names the others.
func (s *server) scanForm(w http.ResponseWriter, r *http.Request) {
	var body scanFormRequest
	_, err := wire.ReadJSON(w, r, &body)
	numbers := body.Shipment.TrackingNumbers
	if err != nil || len(numbers) == 0 || body.MailingDate == "" || body.Facility == "" {
		refuse(w, http.StatusBadRequest, "", "body", "mailingDate, destinationEntryFacilityType and shipment are required.")
		return
	}
	d := dialect.WithFailure(core.Undeliverable, refusal(http.StatusBadRequest, "160160", "status", "barcode "+numbers[0]+" is not eligible for SCAN Form"))
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: d, ShipDate: body.MailingDate,
		Choose: func() []string {
			for _, no := range numbers {
				if code, why := s.ineligible(no, body); code != "" {
					refuse(w, http.StatusBadRequest, code, "barcode", "barcode "+no+" "+why)
					return nil
				}
			}
			return numbers
		},
		Respond: func(forms []ledger.Manifest, _ bool) {
			wire.Reply(w, http.StatusOK, wire.Object{
				"SCANFormMetaData": wire.Object{"mailingDate": body.MailingDate, "manifestNumber": forms[0].ID, "trackingNumbers": forms[0].TrackingNos},
				"SCANFormImage":    base64.StdEncoding.EncodeToString(render.Manifest(forms[0])),
			})
		},
	})
}

func (s *server) ineligible(trackingNo string, form scanFormRequest) (code, why string) {
	p, found := s.Parcel(name, trackingNo)
	if !found {
		return "160039", "does not exist"
	}
	order := ledger.DecodeRequest[orderRequest](p.Record)
	switch {
	case len(p.Forms) > 0:
		return "160040", "is already part of another SCAN Form with efn " + p.Forms[0].ID
	case p.Voided:
		return "160397", "has been canceled and is not eligible to be added to a SCAN Form"
	case s.mailed(p.Record):
		return "160398", "has manifested and is not eligible to be added to a SCAN Form"
	case order.Package.MailingDate != form.MailingDate && !form.Overwrite:
		return "160006", fmt.Sprintf("with mailing date %s does not match SCAN Form request mailing date %s", order.Package.MailingDate, form.MailingDate)
	case order.FromAddress.ZIPCode != form.EntryZIP:
		return "160161", fmt.Sprintf("with zip %s does not match SCAN Form request zip %s", order.FromAddress.ZIPCode, form.EntryZIP)
	}
	return "", ""
}

// formPending reports whether a label is on a SCAN form that is not yet processed. That takes USPS up to
// 15 minutes. Here it takes one refused cancellation.
func (s *server) formPending(charge ledger.Record) bool {
	if len(s.Handovers.ManifestsOf(charge.TrackingNo)) == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	pending := !s.processed[charge.LabelID]
	s.processed[charge.LabelID] = true
	return pending
}

const maxTracked = 35

func (s *server) track(w http.ResponseWriter, r *http.Request) {
	var body []struct {
		TrackingNumber string `json:"trackingNumber"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body) == 0 || len(body) > maxTracked {
		refuse(w, http.StatusBadRequest, "", "body", "The request must list 1 to 35 tracking numbers.")
		return
	}
	var numbers []string
	for _, item := range body {
		numbers = append(numbers, item.TrackingNumber)
	}
	parcels, ok := s.Track(w, r, dialect, numbers...)
	if !ok {
		return
	}
	if len(parcels) == 0 {
		refuse(w, http.StatusNotFound, "150002", "trackingNumber", "The tracking number may be incorrect or the status update is not yet available.")
		return
	}
	status, results := http.StatusOK, make([]wire.Object, len(numbers))
	for i, no := range numbers {
		results[i] = wire.Object{"trackingNumber": no}
		if p, found := parcels[no]; found {
			results[i]["trackingEvents"] = eventsOf(p)
		} else {
			status, results[i]["statusCode"] = http.StatusMultiStatus, strconv.Itoa(http.StatusNotFound)
			results[i]["error"] = wire.Object{"code": "404", "message": "Tracking information is not available."}
		}
	}
	wire.Reply(w, status, results)
}

// eventsOf returns a parcel's events, latest first.
func eventsOf(p core.Parcel) (events []wire.Object) {
	add := func(code, text string, at time.Time) {
		events = append(events, wire.Object{"eventCode": code, "eventType": text, "GMTTimestamp": at.UTC().Format(time.RFC3339)})
	}
	if !p.ScannedAt.IsZero() {
		add("03", "USPS in possession of item", p.ScannedAt)
	}
	if len(p.Forms) > 0 {
		add("TM", "Shipment Received, Package Acceptance Pending", p.Forms[0].At)
	}
	add("GX", "Shipping Label Created, USPS Awaiting Item", p.At)
	return events
}
