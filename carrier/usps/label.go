package usps

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// wireLabel is the answer to a purchase. Our reference and the mail class are not in it.
type wireLabel struct {
	tracking
	Postage   jsontext.Value                 `json:"postage"`
	Extras    carrierhttp.Optional[[]charge] `json:"extraServices"`
	Fees      carrierhttp.Optional[[]charge] `json:"fees"`
	WeightUOM carrierhttp.Optional[string]   `json:"weightUOM"`
	Weight    jsontext.Value                 `json:"weight"`

	// Image is read apart, since a label with a broken document is bought all the same.
	Image         carrierhttp.Base64 `json:"labelImage"`
	ReturnImage   carrierhttp.Base64 `json:"returnLabelImage"`
	Receipt       carrierhttp.Base64 `json:"receiptImage"`
	ReturnReceipt carrierhttp.Base64 `json:"returnReceiptImage"`

	Duties carrierhttp.Optional[duties] `json:"prepaidDutiesTaxesFees"`

	Commitment carrierhttp.Lenient[commitment] `json:"commitment"`

	To carrierhttp.Optional[*labelAddress] `json:"labelAddress"`
}

// labelAddress is the recipient as USPS has standardised it, at home or abroad.
type labelAddress struct {
	address

	Province   string `json:"province"`
	PostalCode string `json:"postalCode"`
	Country    string `json:"countryISOAlpha2Code"`
}

func (a *labelAddress) plain() *carrier.Address {
	if a == nil {
		return nil
	}
	return &carrier.Address{
		Name: strings.TrimSpace(a.FirstName + " " + a.LastName), Company: a.Firm, Street1: a.Street, Street2: a.Secondary,
		City: a.City, State: cmp.Or(a.State, a.Province), PostalCode: cmp.Or(a.ZIP, a.PostalCode), Country: a.Country,
	}
}

type tracking struct {
	Domestic      string `json:"trackingNumber"`
	International string `json:"internationalTrackingNumber"`
}

func (t tracking) number() string { return cmp.Or(t.Domestic, t.International) }

var errNotALabel = errors.New("not a complete label")

// trackingPattern holds nothing that could make another path of it.
var trackingPattern = regexp.MustCompile(`^[A-Za-z0-9]{1,34}$`)

// judgeSuccess tells a label from an answer that only says 2xx. Any doubt is unknown, with what was
// read as evidence: the label exists and may have been paid for.
func judgeSuccess(p carrier.Purchase, a carrierhttp.Answer) carrier.Result {
	label, err := readLabel(p, a)
	if err != nil {
		return carrier.Result{
			Outcome:  carrier.Unknown,
			Label:    readTrackingNo(p, a),
			Code:     carrierhttp.CodeMalformed,
			Message:  "the carrier responded without a readable label",
			Answered: true,
		}
	}
	code, message := compare(label, p)
	if code == "" && a.TellsError() {
		code, message = carrierhttp.CodeErrors, "the carrier responded with a label and with an error"
	}
	if code != "" {
		return carrier.Result{Outcome: carrier.Unknown, Label: &label, Code: code, Message: message, Answered: true}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label, Answered: true}
}

// readTrackingNo is what a person needs of a label that is not readable otherwise, to find what was paid
// for; nil if there is none.
func readTrackingNo(p carrier.Purchase, a carrierhttp.Answer) *carrier.Label {
	var w tracking
	if !a.Decode(&w) || !trackingPattern.MatchString(w.number()) {
		return nil
	}
	return &carrier.Label{ID: labelID(p.Shipment, w.number()), TrackingNo: w.number(), Reference: p.Reference}
}

func readLabel(p carrier.Purchase, a carrierhttp.Answer) (carrier.Label, error) {
	var w wireLabel
	if !a.Decode(&w) || w.number() != "" && !trackingPattern.MatchString(w.number()) {
		return carrier.Label{}, errNotALabel
	}
	if w.number() == "" && carrierhttp.Absent(w.Postage) {
		return carrier.Label{}, errNotALabel
	}
	return w.label(p.Reference, p.Shipment), nil
}

// label converts the response. USPS echoes neither the reference nor the service.
func (w wireLabel) label(reference string, s carrier.Shipment) carrier.Label {
	cents, known := w.total()
	l := carrier.Label{
		ID:          labelID(s, w.number()),
		TrackingNo:  w.number(),
		Reference:   reference,
		Service:     s.Service,
		WeightG:     w.weight(),
		WeightStepG: units.Pound.Step(poundDecimals),
		Cost:        carrier.Money{Cents: cents, Currency: "USD"},
		CostUnknown: !known || s.Return && cents == 0,
		Document:    w.document(s.Format),
		Forms:       w.forms(),
		Delivery:    w.Commitment.Value.delivery(),
		ShipTo:      w.To.Value.plain(),
	}
	if prepaysDuties(s) && !w.prepaid() {
		l.Warning = carrier.WarningDutiesNotPrepaid
	}
	for _, c := range slices.Concat(w.Extras.Value, w.Fees.Value) {
		l.Fees = carrierhttp.AddFee(l.Fees, cmp.Or(c.Name.Value, c.ServiceName.Value, "an unnamed fee"), c.Price, "USD")
		l.NoContractPrice = l.NoContractPrice || c.noContractPrice()
	}
	return l
}

func (w wireLabel) document(f carrier.Format) carrier.Document {
	if len(w.Image) == 0 {
		return carrierhttp.CropLabel(carrierhttp.DocumentOf(f, w.ReturnImage))
	}
	return carrierhttp.CropLabel(carrierhttp.DocumentOf(f, w.Image))
}

// forms returns the images besides the label. Waybill orders neither a receipt nor a return label with an outbound
// one, so there are normally none.
func (w wireLabel) forms() (forms []carrier.Form) {
	if len(w.Image) > 0 {
		forms = carrierhttp.AddForm(forms, carrier.UnknownForm, carrierhttp.Detect(w.ReturnImage), 1)
	}
	forms = carrierhttp.AddForm(forms, carrier.Receipt, carrierhttp.Detect(w.Receipt), 1)
	return carrierhttp.AddForm(forms, carrier.Receipt, carrierhttp.Detect(w.ReturnReceipt), 1)
}

// weight is 0 if the answer does not say it in pounds.
func (w wireLabel) weight() int64 {
	grams, err := units.Pound.ToMetric(string(w.Weight))
	if err != nil || !strings.EqualFold(w.WeightUOM.Value, "lb") {
		return 0
	}
	return grams
}

// roundedUpG is a pound. USPS calls what it answers "the package weight", and does not say whether as it was
// sent or as it is charged for: up to a pound more is not another order.
const roundedUpG = 454

// roundedDownG allows for an echo that is rounded to the nearest tenth of a pound.
const roundedDownG = 23

// compare returns a code and a sentence if the label is not the one that was ordered. An answer of
// another weight is one to another order: what a key was used for before.
func compare(l carrier.Label, p carrier.Purchase) (code, message string) {
	limit := p.Shipment.MaxCostCents
	off := l.WeightG - p.Shipment.WeightG
	switch {
	case l.TrackingNo == "":
		return carrierhttp.CodeNoTracking, "the label has no tracking number"
	case l.WeightG != 0 && (off < -roundedDownG || off > roundedUpG):
		return carrierhttp.CodeWrongWeight, "the label is for another weight"
	case limit != nil && l.Cost.Cents > *limit:
		return carrier.CodeOverPrice, "bought above the price limit"
	}
	return "", ""
}
