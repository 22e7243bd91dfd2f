package easypost

import (
	"context"
	"slices"
	"strings"

	"waybill/carrier"
)

type form struct {
	Type string `json:"form_type"`
	URL  string `json:"form_url"`
}

func (f form) kind() string {
	if f.Type == "commercial_invoice" {
		return carrier.CommercialInvoice
	}
	return carrier.CustomsForm
}

// linkedForms returns the forms that can be downloaded as PDF. The others are QR codes.
func (s shipment) linkedForms() []form {
	return slices.DeleteFunc(slices.Clone(s.Forms), func(f form) bool { return f.URL == "" || strings.HasSuffix(f.Type, "qr_code") })
}

// Forms implements [carrier.FormFetcher].
func (a *Adapter) Forms(ctx context.Context, r carrier.DocumentRequest) ([]carrier.Form, error) {
	linked, err := a.linkedForms(ctx, r.LabelID)
	if err != nil {
		return nil, err
	}
	var forms []carrier.Form
	for _, f := range linked {
		d, err := a.client.Download(ctx, f.URL, a.cfg.DocumentHosts, carrier.PDF)
		if err != nil {
			return nil, err
		}
		forms = append(forms, carrier.Form{Kind: f.kind(), Document: d})
	}
	return forms, nil
}

func (a *Adapter) linkedForms(ctx context.Context, labelID string) ([]form, error) {
	if orderPattern.MatchString(labelID) {
		o, err := a.getOrder(ctx, labelID)
		return o.linkedForms(), err
	}
	answer, err := a.client.Get(ctx, nil, "shipments", labelID)
	if err != nil {
		return nil, err
	}
	s, err := readShipment(answer)
	return s.linkedForms(), err
}
