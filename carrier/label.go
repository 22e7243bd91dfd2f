package carrier

// Label is what was bought, in the carrier's words and our units.
type Label struct {
	// ID is the carrier's own id of the label.
	ID         string
	TrackingNo string

	// Reference is ours, as the carrier echoed it.
	Reference string
	Service   string
	WeightG   int64

	// Cost excludes the tax on the carrier's charges, such as VAT or GST, because it is compared with other carriers'
	// prices and with an invoice's charges before tax. It includes that tax only if the carrier does not state it.
	Cost Money

	// WeightStepG is by how much WeightG may differ from what was ordered, because the carrier
	// weighs in steps of its own: 0 if it weighs in grams.
	WeightStepG int64

	// Document may be empty: a label with a tracking number is bought, printed or not.
	Document Document

	// DocumentLink is where a [LinkFetcher] can download Document, if the response names it instead of
	// containing it. The link may give anyone the recipient's address, so it is neither stored nor logged.
	DocumentLink string

	// ShipTo holds whatever the carrier states about the recipient, even if that is only a city. An adapter sets it wherever
	// the label could be another order's: in a lookup, a search, and a response that a key may replay. See [OtherRecipient].
	ShipTo *Address

	// Voided is true if the carrier shows the label as cancelled.
	Voided bool

	// CostUnknown is true if the carrier stated no readable price. Cost then holds only the account's currency.
	CostUnknown bool

	// Test is true if the label was bought in the carrier's test mode and cannot be shipped.
	Test bool

	// Failure is the carrier's reason if it charged for the label but could not produce it. Such a
	// label has an ID, may lack a tracking number, and must be voided to get the money back.
	Failure string

	// Forms are all documents of the shipment that are not part of Document or of a piece's document.
	Forms []Form

	// Pieces lists all pieces of a multi-piece shipment in order, and is empty for other labels. TrackingNo and
	// Document repeat those of the first piece. Cost and WeightG are those of the whole shipment.
	Pieces []LabelPiece

	// Warning is a code such as [WarningDutiesNotPrepaid] if the label can be shipped but lacks
	// something that was ordered.
	Warning string

	// Delivery is the estimate that the carrier gave with the label, if any.
	Delivery Delivery

	// NoContractPrice is true if the carrier reports that it found no contract price for the service or for one of its
	// options, and used the published one. It is not stored.
	NoContractPrice bool

	// Fees are the parts of Cost that the carrier lists besides the postage. They explain a price, and are not stored.
	Fees []Fee
}

// Fee is a part of a label's price, under the carrier's name for it.
type Fee struct {
	Name  string
	Cents int64
}

const (
	// WarningDutiesNotPrepaid means that the sender asked to pay the duties, but the carrier did not charge
	// for them. The recipient will be asked to pay.
	WarningDutiesNotPrepaid = "duties_not_prepaid"

	// WarningFormsNotRecovered means that the label was recovered after a lost response, but that a form
	// came only with that response.
	WarningFormsNotRecovered = "forms_not_recovered"

	// WarningUnknownDocument means that one of the label's forms is not [Form.Known]. The form is stored, and a person
	// should check whether it must go with the parcel. Waybill sets this warning if the adapter has set no other.
	WarningUnknownDocument = "unknown_document"
)

// Format is the file format of a label's document.
type Format string

// The formats a caller may ask for.
const (
	PDF Format = "pdf"
	PNG Format = "png"
	ZPL Format = "zpl"
)

// The formats that only a form can have.
const (
	HTML Format = "html"

	// Binary is any format that Waybill does not recognise.
	Binary Format = "bin"
)

// ContentType is the media type under which a document of this format is served.
func (f Format) ContentType() string {
	switch f {
	case PDF:
		return "application/pdf"
	case PNG:
		return "image/png"
	case ZPL:
		return "application/zpl"
	case Text:
		return "text/plain; charset=utf-8"
	default:
		return "application/octet-stream"
	}
}

// Document is the printable label.
type Document struct {
	Format  Format
	Content []byte
}
