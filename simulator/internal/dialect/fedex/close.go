package fedex

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const reprintWindow = 3 * 24 * time.Hour

// readClose returns the body of a close or a reprint, or responds with an error.
func readClose(w http.ResponseWriter, r *http.Request, kind string) (gjson.Result, bool) {
	raw, _ := wire.ReadValue(w, r) // An unreadable request has no type.
	body := gjson.ParseBytes(raw)
	switch _, err := time.Parse(time.DateOnly, body.Get("closeDate").Str); {
	case body.Get("closeReqType").Str != kind || body.Get("groundServiceCategory").Str != "GROUND" || body.Get("accountNumber.value").Str == "":
		refuseInvalid(w, r, "body", "It needs closeReqType "+kind+", groundServiceCategory and accountNumber.")
	case err != nil:
		refuse(w, r, http.StatusBadRequest, "AVAILABILITY.SHIP.DATE.INVALID", "Ship date is invalid.")
	default:
		return body, true
	}
	return body, false
}

// closeGround puts the account's live, open Ground packages of a ship date on a manifest. The error for none is assumed.
func (s *server) closeGround(w http.ResponseWriter, r *http.Request) {
	body, ok := readClose(w, r, "GCDR")
	if !ok {
		return
	}
	date := body.Get("closeDate").Str
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: dialect, ShipDate: date,
		Choose: func() []string {
			open := s.openPackages(body.Get("accountNumber.value").Str, date)
			if len(open) == 0 {
				refuse(w, r, http.StatusBadRequest, "CLOSE.SHIPMENTS.NOTFOUND", "No shipments to close for the date requested.")
			}
			return open
		},
		Respond: func(forms []ledger.Manifest, _ bool) { reply(w, r, closeOutput(forms[0])) },
	})
}

func (s *server) openPackages(account, date string) (open []string) {
	for _, charge := range s.Ledger.ByDialect(name) {
		request := gjson.ParseBytes(charge.Request)
		// The caller's date decides, because the simulator does not know the warehouse's time zone.
		due := request.Get("requestedShipment.shipDatestamp").Str == date || shipDate(charge) == date
		if due && carrierCode(charge) == ground && !charge.Voided && request.Get("accountNumber.value").Str == account &&
			!newView(charge.Request, "recipients.0").isReturn() {
			for _, no := range charge.TrackingNos() {
				if len(s.Handovers.ManifestsOf(no)) == 0 {
					open = append(open, no)
				}
			}
		}
	}
	return open
}

// reprint returns the manifest that a package is on.
func (s *server) reprint(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	body, ok := readClose(w, r, "RGCDR")
	if !ok {
		return
	}
	switch parcel, _ := s.Parcel(name, body.Get("trackingNumber").Str); {
	case body.Get("reprintOption").Str != "BY_TRACKING_NUMBER":
		refuseInvalid(w, r, "reprintOption", "The simulator takes only BY_TRACKING_NUMBER.")
	case len(parcel.Forms) == 0 || s.Now().Sub(parcel.Forms[0].At) > reprintWindow:
		refuse(w, r, http.StatusNotFound, "NOT.FOUND.ERROR", "The resource you requested is no longer available.")
	default:
		reply(w, r, closeOutput(parcel.Forms[0]))
	}
}

func closeOutput(form ledger.Manifest) wire.Object {
	text := fmt.Sprintf("SAMPLE FEDEX GROUND PICK-UP MANIFEST %s\n%s\n", form.ShipDate, strings.Join(form.TrackingNos, "\n"))
	return wire.Object{"closeDocuments": []wire.Object{{
		"type": "MANIFEST", "copiesToPrint": 1,
		"parts": []wire.Object{{"documentPartSequenceNumber": 1, "image": base64.StdEncoding.EncodeToString([]byte(text))}},
	}}}
}
