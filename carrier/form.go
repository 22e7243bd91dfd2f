package carrier

import "context"

// Form is a document that accompanies a label, such as a commercial invoice.
type Form struct {
	// Kind is [CommercialInvoice], [CustomsForm] or "high_value_report". A label may have several forms of one kind.
	Kind string

	// Document has no content if the form must still be fetched with [FormFetcher.Forms].
	Document Document
}

// The kinds of forms.
const (
	CommercialInvoice = "commercial_invoice"
	CustomsForm       = "customs_form"
)

// FormFetcher is a carrier that links to forms instead of sending them with the label.
type FormFetcher interface {
	Carrier

	// Forms downloads all forms of a purchased label. It is safe to repeat.
	Forms(ctx context.Context, r DocumentRequest) ([]Form, error)
}
