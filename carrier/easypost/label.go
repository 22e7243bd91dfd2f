package easypost

import (
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// Codes of an answer that says 200 and is not the label that was ordered. All of them are unknown.
const (
	codeNotSold  = "no_postage_label"
	codeRefunded = "refunded"
)

// judgeSuccess tells a sold shipment from an answer that only says 200. Any doubt is unknown, with what
// was read as evidence: the label exists and may have been paid for.
func (a *Adapter) judgeSuccess(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	var s shipment
	if !answer.Decode(&s) || !shipmentPattern.MatchString(s.ID) {
		return unknown(carrierhttp.CodeMalformed, "the carrier responded without a readable shipment", nil)
	}
	if s.PostageLabel == nil {
		return unknown(codeNotSold, "the carrier responded with a shipment that is not sold", nil)
	}
	if !s.valid() {
		return unknown(carrierhttp.CodeMalformed, "the carrier responded without a readable label", nil)
	}
	label := s.label(a.cfg.Currency)
	label.DocumentLink = s.PostageLabel.address(p.Shipment.Format)
	code, message := a.compare(s, label, p)
	if code == "" && answer.TellsError() {
		code, message = carrierhttp.CodeErrors, "the carrier responded with a label and with an error"
	}
	if code != "" {
		return unknown(code, message, &label)
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label}
}

func unknown(code, message string, evidence *carrier.Label) carrier.Result {
	return carrier.Result{Outcome: carrier.Unknown, Code: code, Message: message, Label: evidence}
}

// compare returns a code and a sentence if the label is not the one that was ordered.
func (a *Adapter) compare(s shipment, l carrier.Label, p carrier.Purchase) (code, message string) {
	ordered, _, _ := splitRemoteID(p.RemoteID)
	limit := p.Shipment.MaxCostCents
	switch {
	case s.ID != ordered:
		return carrierhttp.CodeWrongShipment, "the label is for another shipment"
	case l.Reference != p.Reference:
		return carrierhttp.CodeWrongReference, "the label is for another reference"
	case l.TrackingNo == "":
		return carrierhttp.CodeNoTracking, "the label has no tracking number"
	case l.Cost.Currency != a.cfg.Currency:
		return carrierhttp.CodeWrongCurrency, "the price is not in the account's currency"
	case l.Service != p.Shipment.Service || !a.ours(*s.SelectedRate):
		return carrierhttp.CodeWrongService, carrierhttp.WrongService(l.Service, p.Shipment.Service)
	case l.Voided:
		return codeRefunded, "the label has already been refunded"
	case limit != nil && l.Cost.Cents > *limit:
		return carrier.CodeOverPrice, "bought above the price limit"
	}
	return "", ""
}

var (
	trackingNoPattern = regexp.MustCompile(`^[!-~]{0,64}$`)
	referencePattern  = regexp.MustCompile(`^[!-~]{0,64}$`)
)

// valid reports whether all required fields are present and safe to store. A missing tracking number
// is allowed here, because it has its own code.
func (s shipment) valid() bool {
	if s.PostageLabel == nil || s.SelectedRate == nil {
		return false
	}
	return shipmentPattern.MatchString(s.ID) &&
		trackingNoPattern.MatchString(s.TrackingCode) &&
		referencePattern.MatchString(s.Reference) &&
		servicePattern.MatchString(s.SelectedRate.Service)
}

// label translates a sold shipment that is valid. Its cost is the postage and any insurance
// premium; the fee of EasyPost itself is a line of its own on the invoice.
//
// Only a lookup adds ShipTo. A purchase buys a shipment that was created for its order, however EasyPost corrects the address.
func (s shipment) label(currency string) carrier.Label {
	cost, priced := s.SelectedRate.cost()
	var fees []carrier.Fee
	for _, f := range s.Fees.Value {
		if f.Type == "InsuranceFee" {
			cents, err := carrierhttp.Cents(f.Amount, cost.Currency)
			cost.Cents, priced = cost.Cents+max(cents, 0), priced && err == nil
			fees = carrierhttp.AddFee(fees, f.Type, f.Amount, cost.Currency)
		}
	}
	l := carrier.Label{
		ID:         s.ID,
		TrackingNo: s.TrackingCode,
		Reference:  s.Reference,
		Service:    s.SelectedRate.Service,
		Fees:       fees,
		Voided:     givenBack(s.RefundStatus),
		Test:       s.Mode.Value == "test",
		Delivery:   s.SelectedRate.delivery(),
	}
	l.Cost, l.CostUnknown = carrierhttp.Price(cost, priced && !s.Fees.Unreadable, currency)
	for _, f := range s.linkedForms() {
		l.Forms = append(l.Forms, f.describe())
	}
	if grams, err := units.Ounce.ToMetric(string(s.Parcel.Value.Weight)); err == nil {
		l.WeightG, l.WeightStepG = grams, units.Ounce.Step(decimals)
	}
	return l
}
