package easyship

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// document is one file of a shipment. Those of other categories are packing slips and invoices.
type document struct {
	Category carrierhttp.Lenient[string]               `json:"category"`
	Base64   carrierhttp.Lenient[[]carrierhttp.Base64] `json:"base64_encoded_strings"`
	URL      carrierhttp.Lenient[string]               `json:"url"`
}

const labelCategory = "label"

func (d document) isLabel() bool { return d.Category.Value == labelCategory || d.Category.Value == "" }

type documents = carrierhttp.Lenient[[]carrierhttp.Lenient[document]]

// readDocuments returns the first label that could be printed, and the empty document if none could.
func readDocuments(format carrier.Format, list documents) carrier.Document {
	for _, entry := range list.Value {
		for _, content := range entry.Value.Base64.Value {
			if d := carrierhttp.DocumentOf(format, content); entry.Value.isLabel() && len(d.Content) > 0 {
				return d
			}
		}
	}
	return carrier.Document{}
}

// Document implements [carrier.Documents]: it reads the shipment again, and fetches the label if that
// names only its address.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	s, err := a.get(ctx, r.LabelID)
	if err != nil {
		return carrier.Document{}, fmt.Errorf("fetching the document: %w", err)
	}
	if d := readDocuments(r.Format, s.Documents); len(d.Content) > 0 {
		return d, nil
	}
	for _, entry := range s.Documents.Value {
		if entry.Value.isLabel() && entry.Value.URL.Value != "" {
			return a.client.Download(ctx, entry.Value.URL.Value, a.cfg.DocumentHosts, r.Format)
		}
	}
	return carrier.Document{}, fmt.Errorf("fetching the document: the shipment has none of format %s", r.Format)
}

// get reads one shipment.
func (a *Adapter) get(ctx context.Context, id string) (shipment, error) {
	if !idPattern.MatchString(id) {
		return shipment{}, errors.New("not an id of this carrier")
	}
	answer, err := a.client.Get(ctx, nil, "shipments", id)
	if err != nil {
		return shipment{}, err
	}
	var body struct {
		Shipment *shipment `json:"shipment"`
	}
	if answer.Status != http.StatusOK {
		return shipment{}, answer.Err()
	}
	if !answer.Decode(&body) || body.Shipment == nil || body.Shipment.ID != id {
		return shipment{}, errors.New("carrier's response is not the shipment")
	}
	return *body.Shipment, nil
}
