package native

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

const (
	maxManifested = 5000
	maxTracked    = 50
)

type parcelList struct {
	ShipDate    string   `json:"ship_date"`
	TrackingNos []string `json:"tracking_nos"`
}

// readParcels decodes a list of 1 to limit tracking numbers, or responds with an error.
func readParcels(w http.ResponseWriter, r *http.Request, limit int) (list parcelList, ok bool) {
	if _, err := wire.ReadJSON(w, r, &list); err != nil || len(list.TrackingNos) == 0 || len(list.TrackingNos) > limit {
		wire.Error(w, http.StatusBadRequest, "invalid_request", fmt.Sprintf("The body must have 1 to %d tracking_nos.", limit))
		return parcelList{}, false
	}
	return list, true
}

// manifest accepts voided and already manifested parcels, so that a client's mistakes show in the ledger.
func (s *server) manifest(w http.ResponseWriter, r *http.Request) {
	list, ok := readParcels(w, r, maxManifested)
	if !ok {
		return
	}
	refuseParcels := func(numbers []string) {
		wire.Reply(w, http.StatusUnprocessableEntity, wire.Object{"code": "parcels_refused", "message": "Some parcels cannot be manifested.", "refused": numbers})
	}
	d := dialect.WithFailure(core.Undeliverable, func(http.ResponseWriter, *http.Request) { refuseParcels(list.TrackingNos[:1]) })
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: d, ShipDate: list.ShipDate, FormSize: maxManifested,
		Choose: func() []string {
			unknown := slices.DeleteFunc(slices.Clone(list.TrackingNos), func(no string) bool {
				_, found := s.Parcel(dialect.Name, no)
				return found
			})
			if len(unknown) > 0 {
				refuseParcels(unknown)
				return nil
			}
			return list.TrackingNos
		},
		Respond: func(forms []ledger.Manifest, pending bool) {
			if pending {
				wire.Reply(w, http.StatusAccepted, wire.Object{"request_id": forms[0].RequestID})
				return
			}
			wire.Reply(w, http.StatusCreated, newManifests(forms))
		},
	})
}

func (s *server) findManifests(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	if list, ok := readParcels(w, r, maxManifested); ok {
		wire.Reply(w, http.StatusOK, newManifests(s.Handovers.ManifestsOf(list.TrackingNos...)))
	}
}

func newManifests(forms []ledger.Manifest) wire.Object {
	var list []wire.Object
	for _, form := range forms {
		pdf := document{"pdf", base64.StdEncoding.EncodeToString(render.Manifest(form))}
		list = append(list, wire.Object{"id": form.ID, "tracking_nos": form.TrackingNos, "document": pdf})
	}
	return wire.Object{"manifests": list}
}
