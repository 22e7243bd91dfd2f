package protocol

import (
	"fmt"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/contract/connector"
)

// wireLabel is a label as the carrier writes it, in an answer to a purchase and in a look-up.
type wireLabel struct {
	LabelID    string `json:"label_id"`
	Reference  string `json:"reference"`
	TrackingNo string `json:"tracking_no"`

	// CostCents is a pointer because a label may cost nothing, but an absent price is not one.
	CostCents *int64 `json:"cost_cents"`
	Currency  string `json:"currency"`
	Service   string `json:"service"`
	WeightG   int64  `json:"weight_g"`

	// CostUnknown replaces CostCents if the carrier states no price.
	CostUnknown bool `json:"cost_unknown"`

	// Document is read apart, since a label with a broken document is bought all the same.
	Document wireDocument `json:"document"`

	Invoice wireDocument `json:"commercial_invoice"`
	Pieces  []wirePiece  `json:"pieces"`

	Forms carrierhttp.Lenient[[]carrierhttp.Lenient[wireForm]] `json:"forms"`

	DeliveryDays carrierhttp.Days `json:"delivery_days"`

	// Status and ShipTo are optional, and are meant for lookups.
	Status string           `json:"status"`
	ShipTo *carrier.Address `json:"ship_to"`
}

// judgeSuccess tells a label from an answer that only says 201. Any doubt is unknown, with what was
// read as evidence: the label exists and may have been paid for.
func (d Dialect) judgeSuccess(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	var w wireLabel
	if !a.Decode(&w) || !d.valid(w) {
		return carrier.Result{
			Outcome: carrier.Unknown,
			Code:    carrierhttp.CodeMalformed,
			Message: fmt.Sprintf("the carrier responded %d without a readable label", a.Status),
		}
	}
	label := w.label()
	if code, message := compare(label, p, currency); code != "" {
		return carrier.Result{Outcome: carrier.Unknown, Label: &label, Code: code, Message: message}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label}
}

// compare returns a code and a sentence if the label is not the one that was ordered.
func compare(l carrier.Label, p carrier.Purchase, currency string) (code, message string) {
	limit := p.Shipment.MaxCostCents
	piecesCode, piecesMessage := carrierhttp.ComparePieces(l, p.Shipment)
	switch {
	case l.Reference != p.Reference:
		return carrierhttp.CodeWrongReference, "the label is for another reference"
	case l.Voided:
		return "label_voided", "the label is void already"
	case l.TrackingNo == "":
		return carrierhttp.CodeNoTracking, "the label has no tracking number"
	case piecesCode != "":
		return piecesCode, piecesMessage
	case l.Cost.Currency != currency:
		return carrierhttp.CodeWrongCurrency, "the price is not in the account's currency"
	case l.Service != p.Shipment.Service:
		return carrierhttp.CodeWrongService, "the label is for another service"
	case limit != nil && l.Cost.Cents > *limit:
		return carrier.CodeOverPrice, "bought above the price limit"
	}
	return "", ""
}

var (
	trackingNoPattern = regexp.MustCompile(`^[!-~]{0,64}$`)
	referencePattern  = regexp.MustCompile(`^[!-~]{1,64}$`)
)

// valid reports whether all required fields are present and safe to store. A missing tracking number
// is allowed here, because it has its own code.
func (d Dialect) valid(w wireLabel) bool {
	return connector.IDPattern.MatchString(w.LabelID) &&
		trackingNoPattern.MatchString(w.TrackingNo) &&
		referencePattern.MatchString(w.Reference) &&
		connector.ServicePattern.MatchString(w.Service) &&
		carrier.IsCurrency(w.Currency) &&
		(w.CostCents != nil && *w.CostCents >= 0 || w.CostCents == nil && w.CostUnknown) &&
		(w.WeightG > 0 || w.WeightG == 0 && !d.needsWeight) && validPieces(w.Pieces)
}

// label translates a label that is valid.
func (w wireLabel) label() carrier.Label {
	l := carrier.Label{
		Forms:      carrierhttp.AddForm(nil, carrier.CommercialInvoice, readDocument(w.Invoice), 1),
		ID:         w.LabelID,
		TrackingNo: w.TrackingNo,
		Reference:  w.Reference,
		Service:    w.Service,
		WeightG:    w.WeightG,
		Cost:       carrier.Money{Currency: w.Currency},
		Document:   readDocument(w.Document),
		Pieces:     readPieces(w.Pieces),
		ShipTo:     w.ShipTo,
		Voided:     w.Status == statusVoided,
		Delivery:   carrier.NewDelivery(int(w.DeliveryDays), ""),
	}
	if l.CostUnknown = w.CostCents == nil; !l.CostUnknown {
		l.Cost.Cents = *w.CostCents
	}
	for _, form := range w.Forms.Value {
		l.Forms = form.Value.addTo(l.Forms)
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
