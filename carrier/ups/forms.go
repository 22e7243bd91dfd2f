package ups

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// highValueReport is the kind of the form that UPS returns for a declared value above $999. A claim
	// needs a copy that the driver has signed.
	highValueReport = "high_value_report"

	// html is the format of that report for a GIF label.
	html carrier.Format = "html"

	highValueCents = 999_00
)

// responseForms are the fields of a purchase or a recovery that hold forms. They are decoded
// separately, because a label with an unreadable form is still bought.
type responseForms struct {
	Invoice      jsontext.Value `json:"Form"`
	Reports      jsontext.Value `json:"ControlLogReceipt"`
	ReturnReport jsontext.Value `json:"HighValueReport"`
}

type formImage struct {
	Format  wireCode           `json:"ImageFormat"`
	Content carrierhttp.Base64 `json:"GraphicImage"`
}

func (f responseForms) forms() []carrier.Form {
	var invoice, returnReport struct {
		Image formImage `json:"Image"`
	}
	var reports list[formImage]
	_, _, _ = json.Unmarshal(f.Invoice, &invoice), json.Unmarshal(f.ReturnReport, &returnReport), json.Unmarshal(f.Reports, &reports)
	forms := carrierhttp.Forms(carrier.CommercialInvoice, carrierhttp.DocumentOf(carrier.PDF, invoice.Image.Content))
	for _, report := range append(reports, returnReport.Image) {
		forms = append(forms, carrierhttp.Forms(highValueReport, report.document())...)
	}
	return slices.CompactFunc(forms, func(a, b carrier.Form) bool { return bytes.Equal(a.Document.Content, b.Document.Content) })
}

func (i formImage) document() carrier.Document {
	for _, format := range []carrier.Format{carrier.PDF, carrier.ZPL} {
		if d := carrierhttp.DocumentOf(format, i.Content); len(d.Content) > 0 {
			return d
		}
	}
	if clean(i.Format.Code) == "HTML" {
		return carrier.Document{Format: html, Content: i.Content}
	}
	return carrier.Document{}
}

// flagMissingForms sets a warning on the recovered labels that lack a form which the purchase returns.
func flagMissingForms(s carrier.Shipment, labels []carrier.Label) []carrier.Label {
	highValue := slices.ContainsFunc(s.Parcels(), func(p carrier.Shipment) bool {
		return p.InsuredValue != nil && p.InsuredValue.Currency == "USD" && p.InsuredValue.Cents > highValueCents
	})
	for i, l := range labels {
		lacks := func(kind string) bool {
			return !slices.ContainsFunc(l.Forms, func(f carrier.Form) bool { return f.Kind == kind })
		}
		if !l.Voided && (s.Customs != nil && lacks(carrier.CommercialInvoice) || highValue && lacks(highValueReport)) {
			labels[i].Warning = carrier.WarningFormsNotRecovered
		}
	}
	return labels
}
