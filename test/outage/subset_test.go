package outage

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"sync"

	"waybill/simulator"
)

// These failures apply only to a subset of the orders.
const (
	// internalError is an unclear refusal whose message reports the carrier's own failure.
	internalError failure = "internal-error"

	// shipperRefused is UPS's error 120121, which either the account or the order may cause.
	shipperRefused failure = "shipper-refused"

	// noSerials is USPS's error 160426, which is the account's fault but applies to one service.
	noSerials failure = "no-serials"
)

var (
	recipientName  = regexp.MustCompile(`Customer(?: |","lastName":")(\d+)`) // USPS takes the name in two parts.
	unratedMessage = regexp.MustCompile(`Unable to complete the request\.|No shipping solutions[\w ]+`)
	shipmentID     = regexp.MustCompile(`shp_\w+|se-\d{2,}`)
)

// subset makes the simulator fail for some orders. It knows an order by its recipient's name, or by the shipment made for it.
type subset struct {
	// failureOf decides for each request. order is the order's position in [world.orders].
	failureOf func(order int) failure

	mu        sync.Mutex
	responses int
	shipments map[string]int
	purchases map[int]int // The number of purchase requests, by order
}

func newSubset(failureOf func(order int) failure) *subset {
	return &subset{failureOf: failureOf, shipments: map[string]int{}, purchases: map[int]int{}}
}

// identify returns the order of a quote, preparation or purchase, or -1, and how the request fails.
func (s *subset) identify(r *http.Request, sells bool) (int, failure) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.mu.Lock()
	defer s.mu.Unlock()
	order, known := s.shipments[shipmentID.FindString(r.URL.Path)]
	if name := recipientName.FindSubmatch(body); name != nil {
		order, _ = strconv.Atoi(string(name[1]))
	} else if !known || r.Method != http.MethodPost {
		return -1, ""
	}
	if sells {
		s.purchases[order]++
	}
	return order, s.failureOf(order)
}

// serve gives the simulator one request at a time, with that request's faults.
func (s *subset) serve(sim *simulator.Server, w http.ResponseWriter, r *http.Request, order int, f failure) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := sim.SetFaults(simulatorFaults[f]); err != nil {
		return err
	}
	response := httptest.NewRecorder()
	sim.ServeHTTP(response, r)
	body := response.Body.String()
	if order >= 0 {
		for _, id := range shipmentID.FindAllString(body, -1) {
			s.shipments[id] = order
		}
	}
	if s.responses++; order%2 == 1 { // Some carriers put an id into each message.
		body = unratedMessage.ReplaceAllString(body, fmt.Sprintf("$0 (request a%dz)", s.responses))
	}
	if f == internalError {
		body = unratedMessage.ReplaceAllString(body, "Internal server error, try again later.")
	}
	if f == shipperRefused && response.Code != http.StatusOK {
		body = `{"response": {"errors": [{"code": "120121", "message": "The Shipper's shipper number cannot be used for the shipment."}]}}`
	}
	if f == noSerials && response.Code != http.StatusOK {
		body = `{"error": {"code": "400", "errors": [{"code": "160426", "detail": "Could not find available serial in range."}]}}`
	}
	maps.Copy(w.Header(), response.Header())
	w.Header().Del("Content-Length")
	w.WriteHeader(response.Code)
	_, err := io.WriteString(w, body)
	return err
}
