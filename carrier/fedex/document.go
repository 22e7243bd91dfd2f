package fedex

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// readDocuments returns the first that could be printed, and the empty document if none could. FedEx
// prints no label again, so one that does not come with the answer never comes.
func readDocuments(format carrier.Format, raw jsontext.Value) carrier.Document {
	var list []struct {
		Label string `json:"encodedLabel"`
	}
	if len(raw) == 0 || json.Unmarshal(raw, &list) != nil {
		return carrier.Document{}
	}
	for _, entry := range list {
		if d := carrierhttp.DocumentOfBase64(format, entry.Label); len(d.Content) > 0 {
			return d
		}
	}
	return carrier.Document{}
}

// readForms returns the commercial invoices among the shipment's documents.
func readForms(raw jsontext.Value) []carrier.Form {
	var list []struct {
		Type    string `json:"contentType"`
		Content string `json:"encodedLabel"`
	}
	if len(raw) == 0 || json.Unmarshal(raw, &list) != nil {
		return nil
	}
	var forms []carrier.Form
	for _, entry := range list {
		if strings.HasSuffix(entry.Type, "_INVOICE") {
			forms = append(forms, carrierhttp.Forms(carrier.CommercialInvoice, carrierhttp.DocumentOfBase64(carrier.PDF, entry.Content))...)
		}
	}
	return forms
}
