package ups

import (
	"cmp"
	"slices"

	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// highValueCents is the declared value above which UPS returns a high-value report.
const highValueCents = 999_00

// formKinds maps the fields of a purchase or a recovery to the kind of the forms within them.
var formKinds = map[string]string{
	"Form":              carrier.CommercialInvoice,
	"ControlLogReceipt": carrier.HighValueReport,
	"HighValueReport":   carrier.HighValueReport,
	"ShippingReceipt":   carrier.Receipt,
	"Receipt":           carrier.Receipt,
}

// fileFields are the names of the fields that hold a file, or a list of files, in base64.
var fileFields = []string{"GraphicImage", "DGPaperImage", "PalletLabel"}

// readForms returns every file in a response except the packages' labels, with the invoice first. It searches the
// whole response, so that a document in a field that UPS adds later is kept too. It cannot fail, because a label
// with an unreadable form is still bought.
func readForms(response []byte) (forms []carrier.Form) {
	var search func(v gjson.Result, field, kind string)
	search = func(v gjson.Result, field, kind string) {
		switch {
		case field == "ShippingLabel" || field == "LabelImage":
		case v.Type == gjson.JSON:
			v.ForEach(func(key, inner gjson.Result) bool {
				name := cmp.Or(key.Str, field) // The elements of a list have no name of their own.
				search(inner, name, cmp.Or(formKinds[name], kind))
				return true
			})
		case slices.Contains(fileFields, field), field == "HTMLImage" && kind == carrier.Receipt:
			if content, ok := carrierhttp.DecodeBase64([]byte(v.Str)); ok {
				forms = carrierhttp.AddForm(forms, kind, formDocument(kind, content), formCopies(kind))
			}
		}
	}
	search(gjson.ParseBytes(response), "", carrier.UnknownForm)
	slices.SortStableFunc(forms, func(a, b carrier.Form) int { return cmp.Compare(a.Kind, b.Kind) })
	return forms
}

// formDocument also recognises HTML that does not begin with a tag, because reports and receipts are HTML unless they are
// PDF or ZPL.
func formDocument(kind string, content []byte) carrier.Document {
	d := carrierhttp.Detect(content)
	if d.Format == carrier.Binary && (kind == carrier.HighValueReport || kind == carrier.Receipt) {
		d.Format = carrier.HTML
	}
	return d
}

// formCopies is 2 for a high-value report: the driver keeps one copy and signs the other. An invoice's PDF already
// contains its three copies.
func formCopies(kind string) int {
	if kind == carrier.HighValueReport {
		return 2
	}
	return 1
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
		if !l.Voided && (s.Customs != nil && lacks(carrier.CommercialInvoice) || highValue && lacks(carrier.HighValueReport)) {
			labels[i].Warning = carrier.WarningFormsNotRecovered
		}
	}
	return labels
}
