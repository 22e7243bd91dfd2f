package httpapi

import (
	"net/http"

	"waybill/carrier"
)

type carrierBody struct {
	Name         string            `json:"name"`
	Default      bool              `json:"default"`
	Currency     string            `json:"currency"`
	Services     []string          `json:"services"`
	Options      []carrier.Feature `json:"options"`
	Packaging    []string          `json:"packaging"`
	LabelFormats []carrier.Format  `json:"label_formats"`
	LabelSizes   []string          `json:"label_sizes"`
	MaxWeightG   int64             `json:"max_weight_g"`
}

// listCarriers is GET /v1/carriers. It calls no carrier.
func (a *api) listCarriers(w http.ResponseWriter, _ *request) error {
	var carriers []carrierBody
	for _, name := range a.carriers.Names() {
		l := a.carriers.Limits(name)
		carriers = append(carriers, carrierBody{
			Name: name, Default: name == a.carriers.DefaultCarrier, Currency: l.Currency,
			Services: l.Services, Options: l.Features, Packaging: l.Packaging,
			LabelFormats: l.Formats, LabelSizes: l.LabelSizes, MaxWeightG: l.MaxWeight / carrier.Gram,
		})
	}
	return writeJSON(w, http.StatusOK, map[string][]carrierBody{"carriers": carriers})
}
