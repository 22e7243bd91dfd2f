package easypost

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

func (s *server) add(sh shipment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prepared[sh.ID] = sh
	s.ids = append(s.ids, sh.ID)
	if sh.Reference != nil {
		s.byReference[*sh.Reference] = append(s.byReference[*sh.Reference], sh.ID)
	}
}

func (s *server) findPrepared(id string) (shipment, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sh, ok := s.prepared[id]
	return sh, ok
}

// merge returns the purchased shipments and the prepared ones with the given ids, oldest first. During
// the lookup lag a purchased shipment still appears as prepared.
func (s *server) merge(r *http.Request, charges []ledger.Record, ids []string) (all []shipment) {
	sold := map[string]bool{}
	for _, charge := range s.Lookup(name, charges...) {
		all = append(all, s.shipmentsOf(r, charge)...)
		sold[charge.RemoteID] = true
	}
	for _, id := range ids {
		if sh, ok := s.findPrepared(id); ok && !sold[id] {
			all = append(all, sh)
		}
	}
	slices.SortStableFunc(all, func(a, b shipment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return all
}

// findAll returns every shipment, newest first.
func (s *server) findAll(r *http.Request) []shipment {
	s.mu.Lock()
	ids := s.ids
	s.mu.Unlock()
	all := s.merge(r, s.Ledger.ByDialect(name), ids)
	slices.Reverse(all)
	return all
}

// find returns the shipment with the id or reference in the path. EasyPost does not document which
// shipment a shared reference selects. This returns the newest, which may not be the purchased one.
func (s *server) find(r *http.Request) (shipment, bool) {
	id := r.PathValue("id")
	if charge, ok := s.orderCharge(id); ok {
		return s.pieceOf(r, charge, id), s.Visible(charge) && !s.Blind()
	}
	charges := s.Ledger.ByRemoteID(id)
	if len(charges) == 0 {
		charges = s.Ledger.ByReference(id)
	}
	s.mu.Lock()
	ids := s.byReference[id]
	if _, ok := s.prepared[id]; ok {
		ids = []string{id}
	}
	s.mu.Unlock()
	found := s.merge(r, charges, ids)
	if len(found) == 0 || s.Blind() {
		return shipment{}, false
	}
	return found[len(found)-1], true
}

func (s *server) show(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	if sh, ok := s.find(r); ok {
		wire.Reply(w, http.StatusOK, sh)
		return
	}
	notFound(w, r)
}

// convert adds a link to the label in another format.
func (s *server) convert(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	sh, ok := s.find(r)
	if !ok || sh.PostageLabel == nil {
		notFound(w, r)
		return
	}
	url := func(f ledger.Format) *string {
		return new(wire.URL(r, "/easypost/files/"+*sh.TrackingCode+"."+string(f)))
	}
	switch r.URL.Query().Get("file_format") {
	case "PDF":
		sh.PostageLabel.LabelPDFURL = url("pdf")
	case "ZPL":
		sh.PostageLabel.LabelZPLURL = url("zpl")
	default:
		refuseInvalid(w, "file_format", "must be PDF or ZPL")
		return
	}
	wire.Reply(w, http.StatusOK, sh)
}

type listResponse struct {
	Shipments []shipment `json:"shipments"`
	HasMore   bool       `json:"has_more"`
}

const (
	defaultPageSize = 20
	maxPageSize     = 100
)

// listRange returns the creation times that a list covers, or the name of an invalid parameter. As types/utils.d.ts in
// EasyPost/easypost-node documents, a missing bound is one month away from the other one.
func (s *server) listRange(query url.Values) (start, end time.Time, invalid string) {
	for param, at := range map[string]*time.Time{"start_datetime": &start, "end_datetime": &end} {
		if text := query.Get(param); text != "" && at.UnmarshalText([]byte(text)) != nil {
			return start, end, param
		}
	}
	switch {
	case start.IsZero() && end.IsZero():
		start, end = s.Now().AddDate(0, -1, 0), s.Now()
	case start.IsZero():
		start = end.AddDate(0, -1, 0)
	case end.IsZero():
		end = start.AddDate(0, 1, 0)
	}
	return start, end, ""
}

// list returns purchased shipments, or all with purchased=false. It has no filter for references.
func (s *server) list(w http.ResponseWriter, r *http.Request) {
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
	if s.Blind() {
		notFound(w, r)
		return
	}
	all := slices.DeleteFunc(s.findAll(r), func(sh shipment) bool {
		unwanted := sh.PostageLabel == nil && query.Get("purchased") != "false"
		return unwanted || sh.CreatedAt.Before(start) || sh.CreatedAt.After(end)
	})
	if id := query.Get("before_id"); id != "" {
		i := slices.IndexFunc(all, func(sh shipment) bool { return sh.ID == id })
		all = all[i+1:]
	}
	more := len(all) > size
	wire.Reply(w, http.StatusOK, listResponse{Shipments: all[:min(size, len(all))], HasMore: more})
}
