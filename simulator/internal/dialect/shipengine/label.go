package shipengine

import (
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

type labelResponse struct {
	LabelID            string         `json:"label_id"`
	Status             string         `json:"status"`
	ShipmentID         string         `json:"shipment_id"`
	ExternalShipmentID string         `json:"external_shipment_id"`
	ExternalOrderID    *string        `json:"external_order_id"`
	ShipDate           string         `json:"ship_date"`
	CreatedAt          time.Time      `json:"created_at"`
	ShipmentCost       money          `json:"shipment_cost"`
	InsuranceCost      money          `json:"insurance_cost"`
	TrackingNumber     string         `json:"tracking_number"`
	IsReturnLabel      bool           `json:"is_return_label"`
	CarrierID          string         `json:"carrier_id"`
	CarrierCode        string         `json:"carrier_code"`
	ServiceCode        string         `json:"service_code"`
	Voided             bool           `json:"voided"`
	LabelFormat        ledger.Format  `json:"label_format"`
	LabelLayout        string         `json:"label_layout"`
	ChargeEvent        string         `json:"charge_event"`
	LabelDownload      downloadLinks  `json:"label_download"`
	FormDownload       *downloadLinks `json:"form_download"`
	ShipTo             *address       `json:"ship_to"`
	Packages           []labelPackage `json:"packages"`
}

type labelPackage struct {
	parcel

	Sequence       int           `json:"sequence"`
	TrackingNumber string        `json:"tracking_number"`
	LabelDownload  downloadLinks `json:"label_download"`
}

type money struct {
	Currency string         `json:"currency"`
	Amount   jsontext.Value `json:"amount"`
}

func newMoney(cents int64, currency string) money {
	return money{strings.ToLower(currency), wire.Amount(cents)}
}

type downloadLinks struct {
	Href string `json:"href"`
	PDF  string `json:"pdf,omitzero"`
	PNG  string `json:"png,omitzero"`
	ZPL  string `json:"zpl,omitzero"`
}

func newLabel(r *http.Request, charge ledger.Record, inline bool) labelResponse {
	stored := ledger.DecodeRequest[storedRequest](charge)
	to := stored.Shipment.ShipTo
	core.Correct(&to.AddressLine1, &to.AddressLine2, &to.CityLocality, &to.PostalCode)
	label := labelResponse{
		LabelID:            charge.LabelID,
		Status:             "completed",
		ShipmentID:         stored.Shipment.ShipmentID,
		ExternalShipmentID: charge.Reference,
		ShipDate:           charge.At.Format(time.RFC3339),
		CreatedAt:          charge.At,
		ShipmentCost:       newMoney(charge.AmountCents, charge.Currency),
		InsuranceCost:      newMoney(0, charge.Currency),
		TrackingNumber:     charge.TrackingNo,
		CarrierID:          stored.Shipment.CarrierID,
		CarrierCode:        "stamps_com",
		ServiceCode:        charge.Order.Service,
		Voided:             charge.Voided,
		LabelFormat:        charge.Order.Format,
		LabelLayout:        stored.Layout,
		ChargeEvent:        "carrier_default",
		LabelDownload:      newLinks(r, charge, inline),
		ShipTo:             to,
	}
	for i, piece := range charge.Parcels() {
		piece.LabelID = piece.TrackingNo // names the piece's own file
		label.Packages = append(label.Packages, labelPackage{stored.Shipment.Packages[i], i + 1, piece.TrackingNo, newLinks(r, piece, inline)})
	}
	if charge.Order.Customs {
		label.FormDownload = &downloadLinks{Href: wire.URL(r, "/shipengine/v1/downloads/"+charge.LabelID+".invoice.pdf")}
	}
	if charge.Voided {
		label.Status = "voided"
	}
	return label
}

func newLinks(r *http.Request, charge ledger.Record, inline bool) downloadLinks {
	if inline {
		content := render.LabelBase64(charge, charge.Order.Format)
		return downloadLinks{Href: "data:" + render.MediaType(charge.Order.Format) + ";base64," + content}
	}
	url := func(extension string) string {
		return wire.URL(r, "/shipengine/v1/downloads/"+charge.LabelID+"."+extension)
	}
	return downloadLinks{Href: url(string(charge.Order.Format)), PDF: url("pdf"), PNG: url("png"), ZPL: url("zpl")}
}

// showLabel returns the label with an id, or the newest label with an external id.
func (s *server) showLabel(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	charges := s.Ledger.ByReference(r.PathValue("ext"))
	if charge, ok := s.Ledger.ByLabel(r.PathValue("label")); ok {
		charges = []ledger.Record{charge}
	}
	found := s.Lookup(name, charges...)
	if len(found) == 0 || s.Blind() {
		notFound(w, r)
		return
	}
	inline := r.URL.Query().Get("label_download_type") == "inline"
	wire.Reply(w, http.StatusOK, newLabel(r, found[len(found)-1], inline))
}

// list returns labels, newest first by default.
func (s *server) list(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	query := r.URL.Query()
	size, err := wire.PageParam(query.Get("page_size"), 25, 500)
	page, pageErr := wire.PageParam(query.Get("page"), 1, 1_000_000)
	switch {
	case s.Blind():
		notFound(w, r)
		return
	case err != nil:
		refuseInvalid(w, "page_size", err.Error())
		return
	case pageErr != nil:
		refuseInvalid(w, "page", pageErr.Error())
		return
	}
	labels := []labelResponse{}
	charges := s.Ledger.ByDialect(name)
	if id := query.Get("shipment_id"); id != "" {
		charges = s.Ledger.ByRemoteID(id)
	}
	for _, charge := range s.Lookup(name, charges...) {
		label := newLabel(r, charge, false)
		if wire.Matches(query, map[string]string{
			"shipment_id": label.ShipmentID, "tracking_number": label.TrackingNumber, "label_status": label.Status,
			"carrier_id": label.CarrierID, "service_code": label.ServiceCode,
		}) {
			labels = append(labels, label)
		}
	}
	if query.Get("sort_dir") != "asc" {
		slices.Reverse(labels)
	}
	total, pages := len(labels), (len(labels)+size-1)/size
	wire.Reply(w, http.StatusOK, listResponse{
		Labels: wire.Page(labels, page, size), Total: total, Page: page, Pages: pages,
		Links: pageLinks(r, page, pages),
	})
}

type listResponse struct {
	Labels []labelResponse      `json:"labels"`
	Total  int                  `json:"total"`
	Page   int                  `json:"page"`
	Pages  int                  `json:"pages"`
	Links  map[string]*pageLink `json:"links"`
}

type pageLink struct {
	Href string `json:"href,omitzero"`
}

func pageLinks(r *http.Request, page, pages int) map[string]*pageLink {
	link := func(n int) *pageLink { return &pageLink{wire.PageURL(r, n)} }
	links := map[string]*pageLink{"first": link(1), "last": link(max(pages, 1)), "prev": {}, "next": {}}
	if page > 1 {
		links["prev"] = link(page - 1)
	}
	if page < pages {
		links["next"] = link(page + 1)
	}
	return links
}
