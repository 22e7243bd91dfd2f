package client

import (
	"context"
	"net/http"
)

// RatesRequest is a shipment to quote. Its fields are those of [LabelRequest]. If an account has
// [Capabilities.RatesByPostalCode], the addresses need only PostalCode and Country.
type RatesRequest struct {
	// Carriers and Service narrow the quote. By default it covers all accounts and services.
	Carriers []string `json:"carriers,omitzero"`
	Service  string   `json:"service,omitzero"`

	WeightG      int        `json:"weight_g,omitzero"`
	DimensionsMM Dimensions `json:"dimensions_mm,omitzero"`
	ShipFrom     Address    `json:"ship_from,omitzero"`
	ShipTo       Address    `json:"ship_to"`
	LabelFormat  Format     `json:"label_format,omitzero"`

	ShipmentOptions

	// Method is the name of a shipping method whose choices are quoted. It replaces Carriers and Service.
	Method string `json:"method,omitzero"`
}

// Quote lists rates by currency, cheapest first, and the accounts whose quotes failed wholly or in part.
type Quote struct {
	Rates  []Rate      `json:"rates"`
	Errors []RateError `json:"errors"`
}

func (q Quote) ours() bool { return q.Rates != nil }

// Rate is the price of one service. The estimates are zero if the carrier gave none.
type Rate struct {
	Carrier      string `json:"carrier"`
	Service      string `json:"service"`
	CostCents    int64  `json:"cost_cents"`
	Currency     string `json:"currency"`
	DeliveryDays int    `json:"delivery_days,omitzero"`
	DeliveryDate string `json:"delivery_date,omitzero"`

	// ServiceName is the readable name of Service. An order may use either.
	ServiceName string `json:"service_name,omitzero"`

	// Test is true if the account sells test labels.
	Test bool `json:"test,omitzero"`
}

// RateError says why an account gave no rates, or only some.
type RateError struct {
	Carrier string       `json:"carrier"`
	Code    string       `json:"code"`
	Detail  string       `json:"detail"`
	Errors  []FieldError `json:"errors,omitzero"`
}

// Rates quotes a shipment. It buys nothing.
func (c *Client) Rates(ctx context.Context, r RatesRequest) (Quote, error) {
	return ask[Quote](ctx, c, request{doing: "quoting rates", method: http.MethodPost, path: "/v1/rates", body: r})
}

// RatesFor quotes an order's account and service, and each of its alternatives, or else the choices of its method. It buys
// nothing. If Service and Method are empty, it quotes all services of the account.
func (c *Client) RatesFor(ctx context.Context, r LabelRequest) (Quote, error) {
	return ask[Quote](ctx, c, request{doing: "quoting an order", method: http.MethodPost, path: "/v1/rates", body: r.wire()})
}

// Carrier describes what an account offers, and whether it sells now. If Services is empty, any service code is passed to the carrier.
type Carrier struct {
	Name         string   `json:"name"`
	Default      bool     `json:"default"`
	Currency     string   `json:"currency"`
	Services     []string `json:"services"`
	Options      []string `json:"options"`
	Packaging    []string `json:"packaging"`
	LabelFormats []Format `json:"label_formats"`
	LabelSizes   []string `json:"label_sizes"`
	MaxWeightG   int      `json:"max_weight_g"`

	Capabilities Capabilities `json:"capabilities"`

	// ServiceNames maps each code in Services to its readable name.
	ServiceNames map[string]string `json:"service_names,omitzero"`

	// New orders wait if State is not "active", such as "paused", or if Health is [AccountDown].
	State  string        `json:"state"`
	Health AccountHealth `json:"health"`
}

// AccountHealth says whether an account's purchases succeed.
type AccountHealth string

// The health of an account. A recovering account takes orders, although some have failed recently.
const (
	AccountHealthy    AccountHealth = "healthy"
	AccountDown       AccountHealth = "down"
	AccountRecovering AccountHealth = "recovering"

	// AccountServiceRefused means that orders for some services wait until an operator repairs the account.
	AccountServiceRefused AccountHealth = "service_refused"
)

// Capabilities says what an account can do besides selling single labels.
type Capabilities struct {
	MultiPiece bool `json:"multi_piece"`
	MaxPieces  int  `json:"max_pieces"`
	Manifests  bool `json:"manifests"`

	// Tracking is true if the account can track parcels, and TrackingEnabled if its labels are checked for a scan.
	Tracking        bool `json:"tracking"`
	TrackingEnabled bool `json:"tracking_enabled"`

	// TracksDelivery is true if its parcels are followed to their delivery.
	TracksDelivery bool `json:"tracks_delivery,omitzero"`

	// RatesByPostalCode is true if the account quotes without full addresses.
	RatesByPostalCode bool `json:"rates_by_postal_code,omitzero"`
}

type carrierList struct {
	Carriers []Carrier `json:"carriers"`
	Methods  []Method  `json:"methods"`
}

func (l carrierList) ours() bool { return l.Carriers != nil }

// Carriers lists the accounts that the caller may use.
func (c *Client) Carriers(ctx context.Context) ([]Carrier, error) {
	list, err := ask[carrierList](ctx, c, request{doing: "listing carriers", method: http.MethodGet, path: "/v1/carriers"})
	return list.Carriers, err
}

// Method is a named list of choices from the server's configuration, which an order selects with [LabelRequest.Method].
type Method struct {
	Name string `json:"name"`

	// Strategy is "in_order" or "cheapest".
	Strategy string `json:"strategy"`

	// MaxTransitDays, unless it is 0, makes "cheapest" prefer the choices that are this fast. If none is, the fastest is taken.
	MaxTransitDays int `json:"max_transit_days,omitzero"`

	Choices []Choice `json:"choices"`
}

// Methods lists the shipping methods, each with the choices that the caller may use.
func (c *Client) Methods(ctx context.Context) ([]Method, error) {
	list, err := ask[carrierList](ctx, c, request{doing: "listing methods", method: http.MethodGet, path: "/v1/carriers"})
	return list.Methods, err
}
