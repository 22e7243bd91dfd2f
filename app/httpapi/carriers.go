package httpapi

import (
	"fmt"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/accountstate"
)

type carriersBody struct {
	Carriers []carrierBody `json:"carriers"`
	Methods  []methodBody  `json:"methods"`
}

type methodBody struct {
	Name           string             `json:"name"`
	Strategy       string             `json:"strategy"`
	MaxTransitDays int                `json:"max_transit_days,omitzero"`
	Choices        []methodChoiceBody `json:"choices"`
}

type methodChoiceBody struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`
}

type carrierBody struct {
	Name         string            `json:"name"`
	Default      bool              `json:"default"`
	Currency     string            `json:"currency"`
	Services     []string          `json:"services"`
	ServiceNames map[string]string `json:"service_names"`
	Options      []carrier.Feature `json:"options"`
	Packaging    []string          `json:"packaging"`
	LabelFormats []carrier.Format  `json:"label_formats"`
	LabelSizes   []string          `json:"label_sizes"`
	MaxWeightG   int64             `json:"max_weight_g"`
	Capabilities capabilitiesBody  `json:"capabilities"`

	State  accountstate.State `json:"state"`
	Health string             `json:"health"`
}

type capabilitiesBody struct {
	MultiPiece bool `json:"multi_piece"`
	MaxPieces  int  `json:"max_pieces"`
	Manifests  bool `json:"manifests"`

	// Tracking is true if the account can track parcels, and TrackingEnabled if it is configured to.
	Tracking        bool `json:"tracking"`
	TrackingEnabled bool `json:"tracking_enabled"`
	TracksDelivery  bool `json:"tracks_delivery"`

	RatesByPostalCode bool `json:"rates_by_postal_code"`
}

func (a *api) capabilities(name string) capabilitiesBody {
	account, _ := a.carriers.Carrier(name)
	tracking := a.carriers.Settings(name).Tracking
	body := capabilitiesBody{MaxPieces: 1, TrackingEnabled: tracking.DailyRequests > 0, TracksDelivery: tracking.Delivery}
	if c, ok := account.(carrier.MultiPiece); ok && c.MaxPieces() > 1 {
		body.MultiPiece, body.MaxPieces = true, c.MaxPieces()
	}
	if c, ok := account.(carrier.Tracker); ok {
		body.Tracking = c.TrackingRules().BatchSize > 0 && connector.Offers(c, connector.Tracking)
	}
	_, body.Manifests = connector.Manifester(account)
	body.RatesByPostalCode = a.carriers.Limits(name).QuotesByPostalCode
	return body
}

// listCarriers is GET /v1/carriers. It calls no carrier.
func (a *api) listCarriers(w http.ResponseWriter, r *request) error {
	available, err := a.core.Orders.Availabilities(r.Context(), r.caller.ID)
	if err != nil {
		return fmt.Errorf("listing accounts: %w", err)
	}
	var carriers []carrierBody
	view := a.carriers.For(r.caller.ID)
	for _, name := range view.Names() {
		l := a.carriers.Limits(name)
		names := make(map[string]string, len(l.Services))
		for _, code := range l.Services {
			names[code] = a.carriers.ServiceName(name, code)
		}
		carriers = append(carriers, carrierBody{
			Name: name, Default: name == a.carriers.DefaultCarrier, Currency: l.Currency,
			Services: l.Services, ServiceNames: names, Options: l.Features, Packaging: l.Packaging,
			LabelFormats: l.Formats, LabelSizes: l.LabelSizes, MaxWeightG: l.MaxWeight / carrier.Gram,
			Capabilities: a.capabilities(name), State: available[name].State, Health: available[name].HealthState(),
		})
	}
	var methods []methodBody
	for _, m := range view.Methods() {
		body := methodBody{Name: m.Name, Strategy: m.Strategy, MaxTransitDays: m.MaxTransitDays}
		for _, c := range m.Choices {
			body.Choices = append(body.Choices, methodChoiceBody(c))
		}
		methods = append(methods, body)
	}
	return writeJSON(w, http.StatusOK, carriersBody{carriers, methods})
}
