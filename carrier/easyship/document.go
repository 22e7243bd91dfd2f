package easyship

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// document is one of a shipment's documents. It has either a file for each page, or a link.
type document struct {
	Category carrierhttp.Lenient[string]               `json:"category"`
	Base64   carrierhttp.Lenient[[]carrierhttp.Base64] `json:"base64_encoded_strings"`
	URL      carrierhttp.Lenient[string]               `json:"url"`
}

const labelCategory = "label"

// kinds maps Easyship's other categories to kinds of forms.
var kinds = map[string]string{"commercial_invoice": carrier.CommercialInvoice, "packing_slip": carrier.PackingSlip}

func (d document) isLabel() bool { return d.Category.Value == labelCategory || d.Category.Value == "" }

func (d document) kind() string { return cmp.Or(kinds[d.Category.Value], carrier.UnknownForm) }

func (d document) isLinkedForm() bool {
	return !d.isLabel() && len(d.Base64.Value) == 0 && d.URL.Value != ""
}

type documents = carrierhttp.Lenient[[]carrierhttp.Lenient[document]]

// readDocuments returns the files that the response contains. The label is the first page that is readable in the
// ordered format, and is empty if there is none.
func readDocuments(format carrier.Format, list documents) (parcel carrierhttp.Parcel) {
	for _, entry := range list.Value {
		for _, content := range entry.Value.Base64.Value {
			switch d := entry.Value; {
			case !d.isLabel():
				parcel.Forms = carrierhttp.AddForm(parcel.Forms, d.kind(), carrierhttp.Detect(content), 1)
			case len(parcel.Label.Content) == 0:
				parcel.Label = carrierhttp.CropLabel(carrierhttp.DocumentOf(format, content))
			default:
				parcel.AddLabel(carrierhttp.Detect(content), 1)
			}
		}
	}
	return parcel
}

// linkedForms returns the forms that must be downloaded, without their documents.
func linkedForms(list documents) (forms []carrier.Form) {
	for _, entry := range list.Value {
		if entry.Value.isLinkedForm() {
			forms = append(forms, carrier.Form{Kind: entry.Value.kind()})
		}
	}
	return forms
}

// Document implements [carrier.Documents]. It reads the shipment again, and downloads the label if it is only linked.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	s, err := a.get(ctx, r.LabelID)
	if err != nil {
		return carrier.Document{}, fmt.Errorf("fetching the document: %w", err)
	}
	if d := readDocuments(r.Format, s.Documents).Label; len(d.Content) > 0 {
		return d, nil
	}
	for _, entry := range s.Documents.Value {
		if entry.Value.isLabel() && entry.Value.URL.Value != "" {
			return a.client.Download(ctx, entry.Value.URL.Value, a.cfg.DocumentHosts, r.Format)
		}
	}
	return carrier.Document{}, fmt.Errorf("fetching the document: the shipment has none of format %s", r.Format)
}

// Forms implements [carrier.FormFetcher].
func (a *Adapter) Forms(ctx context.Context, r carrier.DocumentRequest) ([]carrier.Form, error) {
	s, err := a.get(ctx, r.LabelID)
	if err != nil {
		return nil, fmt.Errorf("fetching the forms: %w", err)
	}
	forms := readDocuments(r.Format, s.Documents).Forms
	for _, entry := range s.Documents.Value {
		if !entry.Value.isLinkedForm() {
			continue
		}
		d, err := a.client.DownloadForm(ctx, entry.Value.URL.Value, a.cfg.DocumentHosts)
		if err != nil {
			return nil, err
		}
		forms = carrierhttp.AddForm(forms, entry.Value.kind(), d, 1)
	}
	return forms, nil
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
