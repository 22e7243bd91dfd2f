package carrier

import (
	"context"
	"slices"
)

// Form is a document that accompanies a label, such as a commercial invoice.
type Form struct {
	// Kind is one of the kinds below. A label may have several forms of one kind.
	Kind string

	// Document has no content if the form must still be fetched with [FormFetcher.Forms].
	Document Document

	// Copies is the number of times that the carrier asks for Document to be printed. Zero means once.
	Copies int
}

// The kinds of forms.
const (
	CommercialInvoice = "commercial_invoice"
	CustomsForm       = "customs_form"
	PackingSlip       = "packing_slip"

	// HighValueReport is UPS's record of a declared value above $999. A claim needs a copy that the driver has signed.
	HighValueReport = "high_value_report"

	// AuxiliaryLabel is a further label that must go with the parcel, and that could not be joined to the label's own
	// document. A wave always prints it.
	AuxiliaryLabel = "auxiliary_label"

	// Receipt is for the sender's records. A wave never prints it.
	Receipt = "receipt"

	// UnknownForm is a document whose purpose the adapter does not know.
	UnknownForm = "unknown"
)

var knownForms = []string{CommercialInvoice, CustomsForm, PackingSlip, HighValueReport, AuxiliaryLabel, Receipt}

// MaxCopies limits the copies of one form, so that a faulty response cannot empty a printer.
const MaxCopies = 20

// CopyCount returns Copies as a number from 1 to [MaxCopies].
func (f Form) CopyCount() int { return min(max(f.Copies, 1), MaxCopies) }

// Known reports whether Waybill knows the form's kind and its file format.
func (f Form) Known() bool {
	switch f.Document.Format {
	case Binary:
		return false
	case HTML:
		return f.Kind == HighValueReport || f.Kind == Receipt
	default:
		return slices.Contains(knownForms, f.Kind)
	}
}

// FormFetcher is a carrier that links to forms instead of sending them with the label.
type FormFetcher interface {
	Carrier

	// Forms downloads all forms of a purchased label. It is safe to repeat.
	Forms(ctx context.Context, r DocumentRequest) ([]Form, error)
}
