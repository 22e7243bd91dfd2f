// Package easyship simulates the Easyship API, version 2023-01. An idempotency key replays its first
// response, success or failure, whatever the request body.
package easyship

import (
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

const name = "easyship"

type server struct {
	*core.Carrier

	mu     sync.Mutex
	failed map[string]storedFailure // by key; a restart frees these keys earlier than Easyship would
}

// Register adds the dialect's routes to mux.
func Register(mux *http.ServeMux, c *core.Carrier) {
	s := &server{Carrier: c, failed: map[string]storedFailure{}}
	wire.Routes{
		"POST /easyship/2023-01/rates":                 s.Rating(failures, s.Quoting(s.rates)),
		"POST /easyship/2023-01/shipments":             s.replayFailures(s.buy),
		"GET /easyship/2023-01/shipments":              s.list,
		"GET /easyship/2023-01/shipments/{id}":         s.show,
		"POST /easyship/2023-01/shipments/{id}/cancel": s.cancel,
		"GET /easyship/2023-01/account":                s.account,
		"/easyship/2023-01/":                           notFound,
	}.Require(s.withinSandboxLimits(), failures[core.RateLimited]).
		Require(s.authorized, refusal(http.StatusUnauthorized, "invalid_token", "Invalid token.")).Register(mux)
	mux.HandleFunc("GET /easyship/files/{file}", s.ServeFile)
}

func (s *server) authorized(r *http.Request) bool { return s.ValidSecret(wire.Bearer(r)) }

var dialect = core.Dialect{
	Name:                name,
	Status:              http.StatusCreated,
	Label:               newShipmentResponse,
	Failures:            failures,
	AssignIDs:           core.NumericID("ESUS"),
	CanFailAfterPayment: true,
	Paths: &core.Paths{
		From:    "origin_address",
		To:      "destination_address",
		Address: "contact_name company_name line_1 line_2 city state postal_code country_alpha2",
	},
}

func (s *server) buy(w http.ResponseWriter, r *http.Request) {
	var body orderRequest
	if _, err := wire.ReadJSON(w, r, &body); err != nil {
		refuse(w, http.StatusBadRequest, "invalid_request", "The request body is not valid.", err.Error())
		return
	}
	if detail := body.validate(); detail != "" {
		refuseInvalid(w, detail)
		return
	}
	key := r.Header.Get("Idempotency-Key")
	s.Sell(w, r, core.Purchase{
		Dialect: dialect,
		Order: ledger.Order{
			Reference: body.OrderData.PlatformOrderNumber,
			Service:   body.CourierSelection.SelectedCourierID,
			WeightG:   body.weightG(),
			Format:    formats[body.ShippingSettings.PrintingOptions.Format],
			Paper:     map[string]ledger.Paper{"A4": ledger.PaperA4}[body.ShippingSettings.PrintingOptions.Label],
		},
		Key:     key,
		Digest:  core.Digest([]byte(key)), // A key matches any body.
		Request: wire.Encode(body),
	})
}

func (s *server) show(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	charge, found := s.ByLabel(name, r.PathValue("id"))
	if !found || s.Blind() || !s.Visible(charge) {
		notFound(w, r)
		return
	}
	wire.Reply(w, http.StatusOK, newShipmentResponse(r, charge))
}

// list returns shipments without their documents, newest first. A page beyond the last is an error.
func (s *server) list(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	query := r.URL.Query()
	size, err := wire.PageParam(query.Get("per_page"), 20, 100)
	page, pageErr := wire.PageParam(query.Get("page"), 1, 1_000_000)
	switch {
	case s.Blind():
		notFound(w, r)
		return
	case err != nil || pageErr != nil:
		refuse(w, http.StatusBadRequest, "invalid_url_param", "The request URL param is invalid.")
		return
	}
	all := s.search(r)
	pages := max((len(all)+size-1)/size, 1)
	if page > pages {
		refuse(w, http.StatusBadRequest, "invalid_url_param", "The request URL param is invalid.",
			fmt.Sprintf("expected :page to be < %d; got %d", pages+1, page))
		return
	}
	meta := metadata{RequestID: wire.NewID(""), Pagination: &pagination{Count: len(all), Page: page}}
	if page < pages {
		meta.Pagination.Next = new(wire.PageURL(r, page+1))
	}
	wire.Reply(w, http.StatusOK, struct {
		Shipments []shipment `json:"shipments"`
		Meta      metadata   `json:"meta"`
	}{wire.Page(all, page, size), meta})
}

// search returns the shipments that match the query's filters.
func (s *server) search(r *http.Request) []shipment {
	query := r.URL.Query()
	charges := s.Ledger.ByDialect(name)
	if reference := query.Get("platform_order_number"); reference != "" {
		charges = s.Ledger.ByReference(reference)
	}
	var all []shipment
	for _, charge := range s.Lookup(name, charges...) {
		sh := newShipment(r, charge, false)
		if wire.Matches(query, map[string]string{
			"platform_order_number": charge.Reference, "easyship_shipment_id": charge.LabelID, "label_state": sh.LabelState,
		}) {
			all = append(all, sh)
		}
	}
	slices.Reverse(all)
	return all
}

// cancel voids a label. A second cancellation gets a generic error, so the client must read the
// shipment to learn why.
func (s *server) cancel(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	charge, ok := s.ByLabel(name, r.PathValue("id"))
	if !ok {
		notFound(w, r)
		return
	}
	switch s.Void(charge.LabelID, "") {
	case core.VoidFailed:
		failures[core.Internal](w, r)
	case core.VoidLater: // This response and the next are assumed.
		refuseInvalid(w, core.OutageMessage)
	case core.VoidRefused:
		refuseInvalid(w, core.UsedMessage)
	case core.AlreadyVoided:
		refuseInvalid(w, "The shipment is cancelled already.")
	default:
		type success struct {
			Message string `json:"message"`
		}
		wire.Reply(w, http.StatusOK, struct {
			Meta    metadata `json:"meta"`
			Success success  `json:"success"`
		}{metadata{RequestID: wire.NewID("")}, success{"Shipment successfully cancelled"}})
	}
}

// account describes the account. Clients use it as a probe.
func (s *server) account(w http.ResponseWriter, _ *http.Request) {
	s.Delay()
	type account struct {
		Name     string `json:"name"`
		Currency string `json:"currency"`
	}
	wire.Reply(w, http.StatusOK, struct {
		Account account  `json:"account"`
		Meta    metadata `json:"meta"`
	}{account{s.Account, s.Currency}, metadata{RequestID: wire.NewID("")}})
}

// couriers has one courier for each price tier, and the one in carriers.example.yaml.
var couriers = []string{
	"01563646-58c1-4607-8fe0-cae3e33c0001", "01563646-58c1-4607-8fe0-cae3e33c0002", "01563646-58c1-4607-8fe0-cae3e33c0003",
	"c3e97b11-2842-44f1-84d1-afaa6b3f0a7c",
}

func (s *server) rates(body gjson.Result) wire.Object {
	weightG := wire.Grams(body.Get("parcels.0.total_actual_weight").Float(), weightUnits[body.Get("shipping_settings.units.weight").Str])
	return wire.Object{"rates": tariff.Quotes(couriers, []int64{weightG}, func(courier string, cents int64) wire.Object {
		return wire.Object{"courier_id": courier, "currency": s.Currency, "total_charge": wire.Amount(cents), "max_delivery_time": tariff.TransitDays(courier)}
	})}
}
