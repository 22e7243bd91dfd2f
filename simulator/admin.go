package simulator

import (
	"encoding/json/v2"
	"net/http"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// registerAdmin adds the routes that control and inspect the simulator.
func (s *Server) registerAdmin() {
	s.mux.HandleFunc("GET /_sim/faults", s.showFaults)
	s.mux.HandleFunc("PUT /_sim/faults", s.putFaults)
	s.mux.HandleFunc("DELETE /_sim/faults", s.clearFaults)
	s.mux.HandleFunc("GET /_sim/ledger", s.showLedger)
	s.mux.HandleFunc("GET /_sim/invoice", s.serveInvoices)
	s.mux.HandleFunc("GET /_sim/manifests", s.showManifests)
	s.mux.HandleFunc("POST /_sim/scans", s.addScans)
}

func (s *Server) showFaults(w http.ResponseWriter, _ *http.Request) {
	wire.Reply(w, http.StatusOK, s.carrier.Injector.Current())
}

func (s *Server) putFaults(w http.ResponseWriter, r *http.Request) {
	var f Faults
	body := http.MaxBytesReader(w, r.Body, wire.MaxBody)
	err := json.UnmarshalRead(body, &f, json.RejectUnknownMembers(true))
	if err == nil {
		err = s.carrier.Injector.Set(f)
	}
	if err != nil {
		wire.Error(w, http.StatusBadRequest, "invalid_faults", err.Error())
		return
	}
	wire.Reply(w, http.StatusOK, s.carrier.Injector.Current())
}

func (s *Server) clearFaults(w http.ResponseWriter, _ *http.Request) {
	s.carrier.Injector.Clear()
	w.WriteHeader(http.StatusNoContent)
}

func (s *Server) showLedger(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	for _, e := range s.carrier.Ledger.Entries() {
		if _, err := w.Write(append(wire.Encode(e), '\n')); err != nil {
			return // The client has disconnected.
		}
	}
}

func (s *Server) showManifests(w http.ResponseWriter, _ *http.Request) {
	wire.Reply(w, http.StatusOK, wire.Object{"manifests": s.Manifests()})
}

func (s *Server) addScans(w http.ResponseWriter, r *http.Request) {
	var body struct {
		TrackingNos []string         `json:"tracking_nos"`
		Kind        ledger.EventKind `json:"kind"`
	}
	err := json.UnmarshalRead(http.MaxBytesReader(w, r.Body, wire.MaxBody), &body, json.RejectUnknownMembers(true))
	if err == nil {
		err = s.carrier.AddEvents(body.Kind, body.TrackingNos...)
	}
	if err != nil {
		wire.Error(w, http.StatusBadRequest, "invalid_scans", err.Error())
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
