package shipengine

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// maxExternalID is the length at which ShipEngine silently truncates an external id.
const maxExternalID = 50

// createdShipment has its own errors, because ShipEngine can report them with status 200.
type createdShipment struct {
	Errors []string `json:"errors"`
	shipment
}

// create stores a shipment, which is free. Its external id must be unique.
func (s *server) create(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	var body struct {
		Shipments []shipment `json:"shipments"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil {
		refuseInvalid(w, "shipments", err.Error())
		return
	}
	if len(body.Shipments) != 1 {
		refuseInvalid(w, "shipments", "The simulator takes one shipment.")
		return
	}
	sh := body.Shipments[0]
	if field, message := sh.validate(); field != "" {
		refuseInvalid(w, field, message)
		return
	}
	if runes := []rune(sh.ExternalShipmentID); len(runes) > maxExternalID {
		sh.ExternalShipmentID = string(runes[:maxExternalID])
	}
	sh.ShipmentID, sh.ShipmentStatus = newShipmentID(), "pending"
	sh.CreatedAt = s.Now().UTC()
	sh.ExternalShipmentID = cmp.Or(sh.ExternalShipmentID, sh.ShipmentID)
	if !s.insert(sh) {
		refuse(w, http.StatusBadRequest, apiError{
			Type: "business_rules", Code: "identifier_conflict", Field: "external_shipment_id",
			Message: "A shipment of this external_shipment_id exists.",
		})
		return
	}
	wire.Reply(w, http.StatusOK, struct {
		HasErrors bool              `json:"has_errors"`
		Shipments []createdShipment `json:"shipments"`
	}{Shipments: []createdShipment{{Errors: []string{}, shipment: sh}}})
}

func newShipmentID() string {
	return fmt.Sprintf("se-%012d", rand.Int64N(1_000_000_000_000)) //nolint:gosec // G404: not a secret.
}

// update replaces a shipment and keeps its ids.
func (s *server) update(w http.ResponseWriter, r *http.Request) {
	var update shipment
	_, err := wire.ReadJSON(w, r, &update)
	old, found := s.find(r)
	switch field, message := update.validate(); {
	case !found:
		notFound(w, r)
	case err != nil || field != "":
		refuseInvalid(w, field, message)
	default:
		update.ShipmentID, update.ExternalShipmentID = old.ShipmentID, old.ExternalShipmentID
		update.ShipmentStatus, update.CreatedAt = old.ShipmentStatus, old.CreatedAt
		s.mu.Lock()
		s.addLocked(update)
		s.Prepared.Save(name, update)
		s.mu.Unlock()
		wire.Reply(w, http.StatusOK, update)
	}
}

func (s *server) show(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	sh, ok := s.find(r)
	if !ok || s.Blind() {
		notFound(w, r)
		return
	}
	charges := s.Ledger.ByRemoteID(sh.ShipmentID)
	if len(s.Lookup(name, charges...)) > 0 {
		sh.ShipmentStatus = "label_purchased"
	}
	wire.Reply(w, http.StatusOK, sh)
}

// insert stores a new shipment, or returns false if its external id is taken.
func (s *server) insert(sh shipment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, used := s.findLocked("", sh.ExternalShipmentID); used {
		return false
	}
	s.addLocked(sh)
	s.Prepared.Save(name, sh)
	return true
}

func (s *server) addLocked(sh shipment) {
	s.prepared[sh.ShipmentID] = sh
	s.byExternal[sh.ExternalShipmentID] = sh.ShipmentID
}

// find returns the shipment that the path names.
func (s *server) find(r *http.Request) (shipment, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.findLocked(r.PathValue("id"), r.PathValue("ext"))
}

// findLocked searches the prepared shipments and then the ledger, by either id.
func (s *server) findLocked(id, external string) (shipment, bool) {
	if id == "" {
		id = s.byExternal[external]
	}
	if sh, ok := s.prepared[id]; ok {
		return sh, true
	}
	charges := s.Ledger.ByRemoteID(id)
	if id == "" {
		charges = s.Ledger.ByReference(external)
	}
	for _, charge := range charges {
		if charge.Dialect == name {
			return ledger.DecodeRequest[storedRequest](charge).Shipment, true
		}
	}
	return shipment{}, false
}
