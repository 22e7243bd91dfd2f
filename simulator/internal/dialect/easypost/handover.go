package easypost

import (
	"net/http"
	"slices"
	"strings"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const formPrefix = "sf_"

// purchasedShipment returns a shipment that was bought alone or in an order.
func (s *server) purchasedShipment(r *http.Request, id string) (shipment, bool) {
	if charge, ok := s.orderCharge(id); ok {
		return s.pieceOf(r, charge, id), true
	}
	if charges := s.Ledger.ByRemoteID(id); len(charges) > 0 && charges[0].Dialect == name && !strings.HasPrefix(id, orderPrefix) {
		return purchased(r, charges[0]), true
	}
	return shipment{}, false
}

// createForm refuses the whole request if a shipment is not purchased, is refunded, is on a form already, or has
// another origin. That the error names those shipments is assumed. It also refuses shipments of several carrier
// accounts, with an assumed message.
func (s *server) createForm(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Shipments []idRef `json:"shipments"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body.Shipments) == 0 {
		refuseInvalid(w, "shipments", "cannot be blank")
		return
	}
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: dialect(http.StatusOK),
		Choose: func() []string {
			var numbers, refused []string
			var origin string
			accounts := map[string]bool{}
			for _, item := range body.Shipments {
				sh, found := s.purchasedShipment(r, item.ID)
				if found && origin == "" {
					origin = *sh.FromAddress.Street1
				}
				if !found || sh.RefundStatus != nil || len(s.Handovers.ManifestsOf(*sh.TrackingCode)) > 0 || *sh.FromAddress.Street1 != origin {
					refused = append(refused, item.ID)
				} else {
					numbers = append(numbers, *sh.TrackingCode)
				}
				if sh.SelectedRate != nil {
					accounts[sh.SelectedRate.CarrierAccountID] = true
				}
			}
			if len(refused) > 0 {
				refuse(w, http.StatusBadRequest, "SCAN_FORM.CREATE.FAILURE", "These shipments cannot be manifested: "+strings.Join(refused, ", "))
				return nil
			}
			if len(accounts) > 1 {
				refuse(w, http.StatusBadRequest, "SCAN_FORM.CREATE.FAILURE", "All shipments must belong to the same carrier account.")
				return nil
			}
			return numbers
		},
		Respond: func(forms []ledger.Manifest, pending bool) {
			shown := newForm(r, forms[0])
			if pending {
				shown["status"], shown["form_url"], shown["tracking_codes"] = "creating", nil, []string{}
			}
			wire.Reply(w, http.StatusOK, shown)
		},
	})
}

func newForm(r *http.Request, form ledger.Manifest) wire.Object {
	return wire.Object{
		"id": formPrefix + form.ID, "object": "ScanForm", "created_at": form.At, "status": "created", "message": nil,
		"tracking_codes": form.TrackingNos, "form_url": wire.URL(r, "/easypost/files/"+form.ID+".manifest.pdf"),
	}
}

func (s *server) showForm(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	if form, ok := s.ManifestByID(strings.TrimPrefix(r.PathValue("id"), formPrefix)); ok && form.Dialect == name {
		wire.Reply(w, http.StatusOK, newForm(r, form))
		return
	}
	notFound(w, r)
}

// listForms returns forms, newest first.
func (s *server) listForms(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	query := r.URL.Query()
	size, err := wire.PageParam(query.Get("page_size"), defaultPageSize, maxPageSize)
	if err != nil {
		refuseInvalid(w, "page_size", err.Error())
		return
	}
	start, end, invalid := s.listRange(query)
	if invalid != "" {
		refuseInvalid(w, invalid, "is not a time of ISO 8601")
		return
	}
	var forms []wire.Object
	for _, form := range slices.Backward(s.Handovers.Manifests()) {
		if formPrefix+form.ID == query.Get("before_id") {
			forms = nil
		} else if form.Dialect == name && !form.At.Before(start) && !form.At.After(end) {
			forms = append(forms, newForm(r, form))
		}
	}
	wire.Reply(w, http.StatusOK, wire.Object{"scan_forms": wire.Page(forms, 1, size), "has_more": len(forms) > size})
}
