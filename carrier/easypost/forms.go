package easypost

import (
	"context"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

type form struct{ Type, URL string }

// wireForms is read leniently, because a label with an unreadable form is still bought.
type wireForms = carrierhttp.Lenient[[]carrierhttp.Lenient[struct {
	Type carrierhttp.Lenient[string] `json:"form_type"`
	URL  carrierhttp.Lenient[string] `json:"form_url"`
}]]

// formTypes describes EasyPost's forms. EasyPost states no number of copies, but UPS needs two of its report.
var formTypes = map[string]carrier.Form{
	"commercial_invoice":          {Kind: carrier.CommercialInvoice},
	"cn22":                        {Kind: carrier.CustomsForm},
	"nafta_certificate_of_origin": {Kind: carrier.CustomsForm},
	"high_value_report":           {Kind: carrier.HighValueReport, Copies: 2},
	"return_packing_slip":         {Kind: carrier.PackingSlip},
}

// describe returns the form without its document.
func (f form) describe() carrier.Form {
	if known, ok := formTypes[f.Type]; ok {
		return known
	}
	return carrier.Form{Kind: carrier.UnknownForm}
}

// linkedForms returns the forms to print. A QR code is not one: a customer shows it on a phone instead of a label, and
// EasyPost makes it only on a separate request.
func (s shipment) linkedForms() (forms []form) {
	for _, entry := range s.Forms.Value {
		if f := (form{entry.Value.Type.Value, entry.Value.URL.Value}); f.URL != "" && !strings.HasSuffix(f.Type, "qr_code") {
			forms = append(forms, f)
		}
	}
	return forms
}

// Forms implements [carrier.FormFetcher].
func (a *Adapter) Forms(ctx context.Context, r carrier.DocumentRequest) ([]carrier.Form, error) {
	linked, err := a.linkedForms(ctx, r.LabelID)
	if err != nil {
		return nil, err
	}
	var forms []carrier.Form
	for _, f := range linked {
		d, err := a.client.DownloadForm(ctx, f.URL, a.cfg.DocumentHosts)
		if err != nil {
			return nil, err
		}
		described := f.describe()
		described.Document = d
		forms = append(forms, described)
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
