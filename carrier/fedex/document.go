package fedex

import (
	"cmp"
	"encoding/json/jsontext"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

type wireDocuments = carrierhttp.Lenient[[]carrierhttp.Lenient[wireDocument]]

type wireDocument struct {
	Type    carrierhttp.Lenient[string] `json:"contentType"`
	Copies  jsontext.Value              `json:"copiesToPrint"`
	Content carrierhttp.Base64          `json:"encodedLabel"`
}

// kinds maps FedEx's content types to kinds of forms. The others belong to services that Waybill does not order,
// such as freight and hazardous materials.
var kinds = map[string]string{
	"LABEL":                         carrier.AuxiliaryLabel,
	"AUXILIARY":                     carrier.AuxiliaryLabel,
	"COMMERCIAL_INVOICE":            carrier.CommercialInvoice,
	"PROFORMA_INVOICE":              carrier.CommercialInvoice,
	"CERTIFICATE_OF_ORIGIN":         carrier.CustomsForm,
	"USMCA_CERTIFICATION_OF_ORIGIN": carrier.CustomsForm,

	"USMCA_COMMERCIAL_INVOICE_CERTIFICATION_OF_ORIGIN": carrier.CommercialInvoice,
}

func (d wireDocument) kind() string { return cmp.Or(kinds[d.Type.Value], carrier.UnknownForm) }

// copies is 0 if FedEx states no readable number.
func (d wireDocument) copies() int {
	n, _ := strconv.Atoi(strings.Trim(string(d.Copies), `"`))
	return n
}

// readParcel returns a package's documents. Its label is the first that is readable in the ordered format, and is empty
// if there is none. FedEx prints no label again, so a label that is missing from the response cannot be fetched.
func readParcel(format carrier.Format, list wireDocuments) (parcel carrierhttp.Parcel) {
	first := func(eligible func(wireDocument) bool) int {
		return slices.IndexFunc(list.Value, func(entry carrierhttp.Lenient[wireDocument]) bool {
			return eligible(entry.Value) && len(carrierhttp.DocumentOf(format, entry.Value.Content).Content) > 0
		})
	}
	own := first(func(d wireDocument) bool { return d.Type.Value == "LABEL" })
	if own < 0 {
		own = first(func(d wireDocument) bool { return d.kind() == carrier.UnknownForm })
	}
	if own >= 0 {
		d := list.Value[own].Value
		parcel.Label = carrierhttp.CropLabel(carrierhttp.DocumentOf(format, d.Content))
		if d.copies() > 1 {
			parcel.AddLabel(parcel.Label, d.copies()-1)
		}
	}
	for i, entry := range list.Value {
		switch d := entry.Value; {
		case i == own:
		case d.kind() == carrier.AuxiliaryLabel:
			parcel.AddLabel(carrierhttp.Detect(d.Content), d.copies())
		default:
			parcel.Forms = d.addTo(parcel.Forms)
		}
	}
	return parcel
}

// readForms returns the documents of the whole shipment.
func readForms(list wireDocuments) (forms []carrier.Form) {
	for _, entry := range list.Value {
		forms = entry.Value.addTo(forms)
	}
	return forms
}

// addTo leaves out a merged document, which only repeats the others in one file.
func (d wireDocument) addTo(forms []carrier.Form) []carrier.Form {
	if strings.HasPrefix(d.Type.Value, "MERGED_") {
		return forms
	}
	return carrierhttp.AddForm(forms, d.kind(), carrierhttp.Detect(d.Content), d.copies())
}
