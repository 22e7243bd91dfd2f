// Package simulator is a carrier simulator. It serves the reference protocol and the dialects of six
// real carriers, injects faults, and records every charge in an append-only ledger that tests and
// reconciliation treat as the truth.
//
// It is written from the carriers' documentation and shares no wire type with the adapters, so that each
// checks the other. A charge is on disk before its response is sent. As at a real carrier, an order
// that was read is completed even if the client disconnects.
//
// A path such as /ups imitates the carrier's production environment, and /sandbox/ups imitates its sandbox. Each
// dialect's sandbox.go describes the differences and their sources.
package simulator

import (
	"errors"
	"net/http"
	"strings"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/dialect/easypost"
	"waybill/simulator/internal/dialect/easyship"
	"waybill/simulator/internal/dialect/fedex"
	"waybill/simulator/internal/dialect/native"
	"waybill/simulator/internal/dialect/shipengine"
	"waybill/simulator/internal/dialect/ups"
	"waybill/simulator/internal/dialect/usps"
	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/requestlog"
	"waybill/simulator/internal/wire"
)

// Server is the simulator. It is an [http.Handler], safe for concurrent use.
type Server struct {
	carrier  *core.Carrier
	biller   *invoice.Biller
	mux      *http.ServeMux
	requests *requestlog.Log // nil unless Config.RequestLogPath is set
}

// Open loads the ledger and starts a simulator. The caller must close it.
func Open(cfg Config) (*Server, error) {
	c, err := core.Open(cfg)
	if err != nil {
		return nil, err
	}
	s := &Server{carrier: c, biller: invoice.NewBiller(c), mux: http.NewServeMux()}
	if c.RequestLogPath != "" {
		if s.requests, err = requestlog.Open(c.RequestLogPath, c.Now, c.Logger); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	native.Register(s.mux, c)
	easypost.Register(s.mux, c)
	easyship.Register(s.mux, c)
	fedex.Register(s.mux, c)
	shipengine.Register(s.mux, c)
	ups.Register(s.mux, c)
	usps.Register(s.mux, c)
	s.registerAdmin()
	return s, nil
}

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = wire.SelectEnvironment(r)
	switch {
	case strings.HasPrefix(r.URL.Path, "/_sim/"):
		s.mux.ServeHTTP(w, r)
	case s.carrier.Injector.Current().Unavailable:
		http.Error(w, "Service Unavailable", http.StatusServiceUnavailable)
	case s.requests != nil:
		s.requests.Serve(s.mux, w, r)
	default:
		s.mux.ServeHTTP(w, r)
	}
}

// Entries returns a copy of the ledger entries that are on disk, oldest first.
func (s *Server) Entries() []Entry { return s.carrier.Ledger.Entries() }

// Manifests returns the forms of all dialects, oldest first.
func (s *Server) Manifests() []Manifest { return s.carrier.Handovers.Manifests() }

// Scan records a physical scan of each parcel at the current time, as POST /_sim/scans does. A voided label can be
// scanned too. An unknown tracking number is an error.
func (s *Server) Scan(trackingNos ...string) error { return s.carrier.AddEvents("", trackingNos...) }

// Track appends an event to a parcel's history at the current time, as POST /_sim/scans does with a kind. The kind is
// a physical one, "exception" or "acceptance_pending". UPS and FedEx do not have the last.
func (s *Server) Track(trackingNo string, kind string) error {
	return s.carrier.AddEvents(ledger.EventKind(kind), trackingNo)
}

// SetFaults replaces the faults, as PUT /_sim/faults does. An empty mode keeps the current one.
func (s *Server) SetFaults(f Faults) error { return s.carrier.Injector.Set(f) }

// Drain ends all current and future hangs and delays, so that calls in flight finish. It may be called
// more than once.
func (s *Server) Drain() { s.carrier.Drain() }

// Close drains, completes pending late charges and closes the ledger. Close the HTTP server first,
// because a charge after Close fails.
func (s *Server) Close() error { return errors.Join(s.carrier.Close(), s.requests.Close()) }
