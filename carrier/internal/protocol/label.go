package protocol

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

// wireLabel is a label as the carrier writes it, in an answer to a purchase and in a look-up.
type wireLabel struct {
	LabelID    string `json:"label_id"`
	Reference  string `json:"reference"`
	TrackingNo string `json:"tracking_no"`

	// CostCents is a pointer because a label may cost nothing, but an absent price is not one.
	CostCents carrierhttp.Optional[*int64] `json:"cost_cents"`
	Currency  carrierhttp.Optional[string] `json:"currency"`
	Service   carrierhttp.Optional[string] `json:"service"`
	WeightG   carrierhttp.Optional[int64]  `json:"weight_g"`

	// CostUnknown replaces CostCents if the carrier states no price.
	CostUnknown carrierhttp.Optional[bool] `json:"cost_unknown"`

	// Document is read apart, since a label with a broken document is bought all the same.
	Document wireDocument `json:"document"`

	Invoice wireDocument `json:"commercial_invoice"`
	Pieces  []wirePiece  `json:"pieces"`

	Forms carrierhttp.Lenient[[]carrierhttp.Lenient[wireForm]] `json:"forms"`

	DeliveryDays carrierhttp.Days `json:"delivery_days"`

	// Status and ShipTo are optional, and are meant for lookups.
	Status string                                 `json:"status"`
	ShipTo carrierhttp.Optional[*carrier.Address] `json:"ship_to"`
}

// judgeSuccess tells a label from an answer that only says 2xx. Any doubt is unknown, with what was
// read as evidence: the label exists and may have been paid for.
func judgeSuccess(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	var w wireLabel
	if err := cmp.Or(decode(a, &w), w.validate()); err != nil {
		return carrier.Result{
			Outcome: carrier.Unknown,
			Code:    carrierhttp.CodeMalformed,
			Message: carrier.Sanitise(fmt.Sprintf("the carrier responded %d without a readable label: %v", a.Status, err)),
		}
	}
	label := w.label(p.Shipment.Format, currency)
	if code, message := compare(label, p, currency); code != "" {
		return carrier.Result{Outcome: carrier.Unknown, Label: &label, Code: code, Message: message}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label, Message: w.mistake()}
}

// compare returns a code and a sentence if the label is not the one that was ordered.
func compare(l carrier.Label, p carrier.Purchase, currency string) (code, message string) {
	switch {
	case l.Reference != p.Reference:
		return carrierhttp.CodeWrongReference, "the label is for another reference"
	case l.Voided:
		return "label_voided", "the label is void already"
	}
	return carrierhttp.CompareLabel(l, p.Shipment, currency)
}

var (
	trackingNoPattern = regexp.MustCompile(`^[!-~]{0,64}$`)
	referencePattern  = regexp.MustCompile(`^[!-~]{1,64}$`)
)

// decode is [carrierhttp.Answer.Decode] with an error that names the mistake, but no value, which could be personal data.
func decode(a carrierhttp.Answer, v any) error {
	switch {
	case !a.Whole:
		return errors.New("the response is incomplete or too large")
	case !a.IsJSON():
		return errors.New("its Content-Type is not application/json")
	}
	if err := json.Unmarshal(a.Body, v); err != nil {
		return cmp.Or(connector.WrongType(err), errors.New("it is not one valid JSON object"))
	}
	return nil
}

// validate returns an error unless all required fields are present and safe to store. A missing tracking number
// is allowed here, because it has its own code.
func (w *wireLabel) validate() error {
	switch {
	case !connector.IDPattern.MatchString(w.LabelID):
		return errors.New("label_id must be 1 to 64 letters, digits, hyphens and underscores")
	case !trackingNoPattern.MatchString(w.TrackingNo) || !validPieces(w.Pieces):
		return errors.New("tracking_no must be at most 64 ASCII characters, without spaces")
	case !referencePattern.MatchString(w.Reference):
		return errors.New("reference must be the order's reference")
	}
	return nil
}

// mistake describes an invalid field that the label can do without, or returns "". "waybill carriers verify" reports it.
func (w *wireLabel) mistake() string {
	switch cents := w.CostCents.Value; {
	case !carrier.IsCurrency(w.Currency.Value):
		return "currency must be three capital letters, such as USD"
	case w.CostCents.Unreadable:
		return "cost_cents must be an integer without a decimal point"
	case cents == nil && !w.CostUnknown.Value, cents != nil && *cents < 0:
		return "cost_cents must be 0 or more, or be replaced by cost_unknown"
	case w.WeightG.Unreadable || w.WeightG.Value < 0:
		return "weight_g must be a positive integer"
	case w.ShipTo.Unreadable:
		return "ship_to must be an address"
	}
	return ""
}

// label translates a valid label that was ordered in the given format, or in any format if that is empty.
func (w *wireLabel) label(ordered carrier.Format, currency string) carrier.Label {
	l := carrier.Label{
		Forms:      carrierhttp.AddForm(nil, carrier.CommercialInvoice, readDocument(w.Invoice), 1),
		ID:         w.LabelID,
		TrackingNo: w.TrackingNo,
		Reference:  w.Reference,
		Service:    connector.ServicePattern.FindString(w.Service.Value),
		WeightG:    max(w.WeightG.Value, 0),
		Document:   readDocument(w.Document),
		Pieces:     readPieces(w.Pieces),
		ShipTo:     w.ShipTo.Value,
		Voided:     w.Status == statusVoided,
		Delivery:   carrier.NewDelivery(int(w.DeliveryDays), ""),
	}
	stated := carrier.Money{Cents: *cmp.Or(w.CostCents.Value, new(int64)), Currency: w.Currency.Value}
	l.Cost, l.CostUnknown = carrierhttp.Price(stated, w.CostCents.Value != nil, currency)
	for _, form := range w.Forms.Value {
		l.Forms = form.Value.addTo(l.Forms)
	}
	// A document in another format cannot be printed with its wave. It is kept as an unknown form, which puts a warning on
	// the label, and the right one is fetched.
	setAside := func(d *carrier.Document) {
		if ordered != "" && d.Format != ordered {
			l.Forms, *d = carrierhttp.AddForm(l.Forms, carrier.UnknownForm, *d, 1), carrier.Document{}
		}
	}
	setAside(&l.Document)
	for i := range l.Pieces {
		setAside(&l.Pieces[i].Document)
	}
	return l
}

// wireForm is a further document of a shipment.
type wireForm struct {
	Kind     carrierhttp.Lenient[string] `json:"kind"`
	Document wireDocument                `json:"document"`
	Copies   any                         `json:"copies"`
}

// addTo keeps a form of an unknown kind or format too, because it may have to go with the parcel.
func (w wireForm) addTo(forms []carrier.Form) []carrier.Form {
	kind := w.Kind.Value
	if !(carrier.Form{Kind: kind}).Known() {
		kind = carrier.UnknownForm
	}
	copies, _ := w.Copies.(float64)
	return carrierhttp.AddForm(forms, kind, carrierhttp.Detect(w.Document.Value.Content), int(min(copies, carrier.MaxCopies)))
}

type wireDocument = carrierhttp.Lenient[struct {
	Format  carrierhttp.Lenient[carrier.Format] `json:"format"`
	Content carrierhttp.Base64                  `json:"base64"`
}]

// readDocument returns the empty document for anything that could not be printed.
func readDocument(d wireDocument) carrier.Document {
	return carrierhttp.DocumentOf(d.Value.Format.Value, d.Value.Content)
}
