package sim

import (
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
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

	// Document is read apart, since a label with a broken document is bought all the same.
	Document wireDocument `json:"document"`

	Invoice wireDocument `json:"commercial_invoice"`
	Pieces  []wirePiece  `json:"pieces"`

	DeliveryDays carrierhttp.Days `json:"delivery_days"`

	// Status and ShipTo come in look-ups only.
	Status string           `json:"status"`
	ShipTo *carrier.Address `json:"ship_to"`
}

// judgeSuccess tells a label from an answer that only says 201. Any doubt is unknown, with what was
// read as evidence: the label exists and may have been paid for.
func judgeSuccess(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	var w wireLabel
	if !a.Decode(&w) || !w.valid() {
		return carrier.Result{
			Outcome: carrier.Unknown,
			Code:    carrierhttp.CodeMalformed,
			Message: "the carrier responded 201 without a readable label",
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
	// The id goes into a path, so it holds nothing that could make another path of it.
	labelIDPattern    = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
	trackingNoPattern = regexp.MustCompile(`^[!-~]{0,64}$`)
	referencePattern  = regexp.MustCompile(`^[!-~]{1,64}$`)
	servicePattern    = regexp.MustCompile(`^[a-z0-9_]{1,64}$`)
)

// valid reports whether all required fields are present and safe to store. A missing tracking number
// is allowed here, because it has its own code.
func (w wireLabel) valid() bool {
	return labelIDPattern.MatchString(w.LabelID) &&
		trackingNoPattern.MatchString(w.TrackingNo) &&
		referencePattern.MatchString(w.Reference) &&
		servicePattern.MatchString(w.Service) &&
		carrier.IsCurrency(w.Currency) &&
		w.CostCents != nil && *w.CostCents >= 0 &&
		w.WeightG > 0 && validPieces(w.Pieces)
}

// label translates a label that is valid.
func (w wireLabel) label() carrier.Label {
	return carrier.Label{
		Forms:      carrierhttp.AddForm(nil, carrier.CommercialInvoice, readDocument(w.Invoice), 1),
		ID:         w.LabelID,
		TrackingNo: w.TrackingNo,
		Reference:  w.Reference,
		Service:    w.Service,
		WeightG:    w.WeightG,
		Cost:       carrier.Money{Cents: *w.CostCents, Currency: w.Currency},
		Document:   readDocument(w.Document),
		Pieces:     readPieces(w.Pieces),
		ShipTo:     w.ShipTo,
		Voided:     w.Status == statusVoided,
		Delivery:   carrier.NewDelivery(int(w.DeliveryDays), ""),
	}
}

type wireDocument = carrierhttp.Lenient[struct {
	Format  carrierhttp.Lenient[carrier.Format] `json:"format"`
	Content carrierhttp.Base64                  `json:"base64"`
}]

// readDocument returns the empty document for anything that could not be printed.
func readDocument(d wireDocument) carrier.Document {
	return carrierhttp.DocumentOf(d.Value.Format.Value, d.Value.Content)
}
