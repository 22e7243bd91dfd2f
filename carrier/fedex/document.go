package fedex

import (
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

type wireDocuments = carrierhttp.Lenient[[]carrierhttp.Lenient[struct {
	Type    carrierhttp.Lenient[string] `json:"contentType"`
	Content carrierhttp.Base64          `json:"encodedLabel"`
}]]

// readDocuments returns the first that could be printed, and the empty document if none could. FedEx
// prints no label again, so one that does not come with the answer never comes.
func readDocuments(format carrier.Format, list wireDocuments) carrier.Document {
	for _, entry := range list.Value {
		if d := carrierhttp.DocumentOf(format, entry.Value.Content); len(d.Content) > 0 {
			return d
		}
	}
	return carrier.Document{}
}

// readForms returns the commercial invoices among the shipment's documents.
func readForms(list wireDocuments) []carrier.Form {
	var forms []carrier.Form
	for _, entry := range list.Value {
		if strings.HasSuffix(entry.Value.Type.Value, "_INVOICE") {
			forms = append(forms, carrierhttp.Forms(carrier.CommercialInvoice, carrierhttp.DocumentOf(carrier.PDF, entry.Value.Content))...)
		}
	}
	return forms
}
