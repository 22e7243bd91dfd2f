//go:build faultinject

package crash

import (
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"waybill/carrier"
	"waybill/carrier/catalog"
)

// pastShipDate is the ship date of every order at a connector, so that its first call also moves the date.
const pastShipDate = "2020-01-02"

type object = map[string]any

// connectorOf returns the real adapter of kind http, for a connector that serves the witness until the process ends.
func (w *world) connectorOf(p *process, name string) carrier.Carrier {
	c := connector{line{witness: w.witness, proc: p, name: name}}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /declaration", c.serveDeclaration)
	routes.HandleFunc("POST /labels", c.servePurchase)
	routes.HandleFunc("GET /labels", c.serveLookup)
	routes.HandleFunc("POST /labels/{id}/void", c.serveVoid)
	p.connector = httptest.NewServer(routes)

	entry := fmt.Sprintf("name: %s, kind: http, base_url: %q, account: %s, currency: USD, class: %s, secret_env: SECRET",
		name, p.connector.URL, account, w.class)
	if c.caps.Lookup != nil {
		entry += fmt.Sprintf(", lookup_lag: %s, lookup_processing: %s", lag, processing)
	}
	path := filepath.Join(w.dir, "carriers.yaml")
	w.require().NoError(os.WriteFile(path, []byte("carriers: [{"+entry+"}]"), 0o600))
	accounts, err := catalog.Load(path, func(string) string { return "secret" })
	w.require().NoError(err)
	adapter, _ := accounts.Carrier(name)
	return adapter
}

// connector translates between the connector protocol and the witness.
type connector struct{ line }

func (c connector) serveDeclaration(w http.ResponseWriter, _ *http.Request) {
	respond(w, http.StatusOK, object{
		"protocol_version": 1, "class": c.caps.Class(0), "key_window_seconds": 0, "services": []string{"ground"},
		"label_formats": []string{"pdf"}, "operations": []string{"lookup", "void"}, "options": []string{"ship_date"},
	})
}

// servePurchase honours a key only with the same body, so a repeat that differs shows as a second charge.
func (c connector) servePurchase(w http.ResponseWriter, r *http.Request) {
	var order struct {
		Reference string `json:"reference"`
		Service   string `json:"service"`
		ShipDate  string `json:"ship_date"`
	}
	body, err := io.ReadAll(r.Body)
	if err != nil || json.Unmarshal(body, &order) != nil || order.ShipDate <= pastShipDate {
		respond(w, http.StatusUnprocessableEntity, object{"outcome": carrier.Rejected, "code": "invalid_order"})
		return
	}
	res := c.Buy(r.Context(), carrier.Purchase{
		CarrierKey: r.Header.Get("Idempotency-Key") + string(body), Reference: order.Reference,
		Shipment: carrier.Shipment{Service: order.Service, Format: carrier.PDF},
	})
	if res.Outcome != carrier.Bought {
		panic(http.ErrAbortHandler) // The response is lost.
	}
	respond(w, http.StatusCreated, wireLabel(res.Label))
}

func (c connector) serveLookup(w http.ResponseWriter, r *http.Request) {
	var labels []object
	for _, label := range c.find(c.name, carrier.Query{Reference: r.URL.Query().Get("reference")}) {
		labels = append(labels, wireLabel(&label))
	}
	respond(w, http.StatusOK, object{"labels": labels})
}

func (c connector) serveVoid(w http.ResponseWriter, r *http.Request) {
	if c.Void(r.Context(), carrier.VoidRequest{LabelID: r.PathValue("id")}).State != carrier.Voided {
		panic(http.ErrAbortHandler) // The response is lost.
	}
	respond(w, http.StatusOK, object{"status": "voided"})
}

func wireLabel(l *carrier.Label) object {
	label := object{
		"label_id": l.ID, "tracking_no": l.TrackingNo, "reference": l.Reference, "service": l.Service,
		"cost_cents": l.Cost.Cents, "currency": l.Cost.Currency,
		"document": object{"format": l.Document.Format, "base64": l.Document.Content},
	}
	if l.Voided {
		label["status"] = "voided"
	}
	return label
}

func respond(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.MarshalWrite(w, body) // The process may have died.
}
