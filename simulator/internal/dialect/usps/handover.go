package usps

import (
	"encoding/base64"
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"slices"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

type scanFormRequest struct {
	ImageInfo   map[string]string `json:"imageInfo"`
	MailingDate string            `json:"mailingDate"`
	Overwrite   bool              `json:"overwriteMailingDate"`
	EntryZIP    string            `json:"entryFacilityZIPCode"`
	Facility    string            `json:"destinationEntryFacilityType"`
	From        jsontext.Value    `json:"fromAddress"`
	Shipment    struct {
		TrackingNumbers []string `json:"trackingNumbers"`
	} `json:"shipment"`
}

// scanForm refuses a request for its first ineligible label. USPS does not say whether it names the others.
func (s *server) scanForm(w http.ResponseWriter, r *http.Request) {
	var body scanFormRequest
	raw, err := wire.ReadJSON(w, r, &body)
	numbers := body.Shipment.TrackingNumbers
	if err != nil || len(numbers) == 0 || body.MailingDate == "" || body.Facility == "" {
		refuse(w, http.StatusBadRequest, "", "body", "mailingDate, destinationEntryFacilityType and shipment are required.")
		return
	}
	key, digest := r.Header.Get(keyHeader), core.Digest(raw)
	switch {
	case key != "" && !wire.IsUUID(key):
		refuse(w, http.StatusBadRequest, "", keyHeader, "The key must be a UUID.")
		return
	case readFacts("", raw).unknownStreet("fromAddress"):
		refuse(w, http.StatusBadRequest, "160308", "fromAddress", "Primary Address Number invalid")
		return
	}
	d := dialect.WithFailure(core.Undeliverable, refusal(http.StatusBadRequest, "160160", "status", "barcode "+numbers[0]+" is not eligible for SCAN Form"))
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: d, ShipDate: body.MailingDate, Key: key, Digest: digest,
		Choose: func() []string {
			if s.replayForm(w, key, digest) {
				return nil
			}
			for _, no := range numbers {
				if code, why := s.ineligible(no, body); code != "" {
					refuse(w, http.StatusBadRequest, code, "barcode", "barcode "+no+" "+why)
					return nil
				}
			}
			return numbers
		},
		Respond: func(forms []ledger.Manifest, _ bool) { replyWithForm(w, forms[0]) },
	})
}

// replayForm responds to a request whose key has already made a form, and reports whether it did.
func (s *server) replayForm(w http.ResponseWriter, key, digest string) bool {
	forms := s.Handovers.Manifests()
	switch i := slices.IndexFunc(forms, func(m ledger.Manifest) bool { return key != "" && m.Key == key }); {
	case i < 0:
		return false
	case forms[i].Digest != digest:
		refuse(w, http.StatusBadRequest, "160437", keyParameter, "The key was used with another payload.")
	default:
		replyWithForm(w, forms[i])
	}
	return true
}

func replyWithForm(w http.ResponseWriter, form ledger.Manifest) {
	wire.Reply(w, http.StatusOK, wire.Object{
		"SCANFormMetaData": wire.Object{"mailingDate": form.ShipDate, "manifestNumber": form.ID, "trackingNumbers": form.TrackingNos},
		"SCANFormImage":    base64.StdEncoding.EncodeToString(render.Manifest(form)),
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
