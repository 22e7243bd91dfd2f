package shipengine

import (
	"encoding/json/jsontext"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// The states of a label [documented].
const (
	statusCompleted  = "completed"
	statusProcessing = "processing"
	statusError      = "error" // "could not be created due to an error"
	statusVoided     = "voided"
)

// Codes of an answer that says 200 and is not the label that was ordered. All are unknown but one:
// label_error says that no label was made.
const (
	codeProcessing = "label_processing"
	codeLabelError = "label_error"
	codeVoided     = "label_voided"
)

// wireLabel is a label as ShipEngine writes it, in an answer to a purchase and in a look-up.
type wireLabel struct {
	LabelID    string `json:"label_id"`
	Status     string `json:"status"`
	ShipmentID string `json:"shipment_id"`

	// ExternalShipmentID is a pointer because older versions do not show it.
	ExternalShipmentID *string `json:"external_shipment_id"`
	TrackingNumber     string  `json:"tracking_number"`
	CarrierID          string  `json:"carrier_id"`
	ServiceCode        string  `json:"service_code"`

	// The total is the sum of the two [documented].
	ShipmentCost  carrierhttp.Optional[amount]  `json:"shipment_cost"`
	InsuranceCost carrierhttp.Optional[*amount] `json:"insurance_cost"`

	Details carrierhttp.Optional[[]priceDetail] `json:"rate_details"`

	Voided        bool                                 `json:"voided"`
	Packages      carrierhttp.Optional[[]labelPackage] `json:"packages"`
	LabelFormat   carrierhttp.Optional[string]         `json:"label_format"`
	LabelDownload carrierhttp.Optional[*labelDownload] `json:"label_download"`
	FormDownload  formDownload                         `json:"form_download"`
	Errors        jsontext.Value                       `json:"errors"`

	// ShipTo is missing in older versions.
	ShipTo carrierhttp.Optional[*address] `json:"ship_to"`
}

// formDownload is read leniently, because a label with an unreadable link to its forms is still bought.
type formDownload = carrierhttp.Lenient[struct {
	Href carrierhttp.Lenient[string] `json:"href"`
}]

type labelDownload struct {
	Href string `json:"href"`
	PDF  string `json:"pdf"`
	PNG  string `json:"png"`
	ZPL  string `json:"zpl"`
}

// judgeSuccess tells a label from an answer that only says 200. Any doubt is unknown, with what was
// read as evidence: the label exists and may have been paid for.
func (a *Adapter) judgeSuccess(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	var w wireLabel
	if !answer.Decode(&w) {
		return unknown(carrierhttp.CodeMalformed, "the carrier responded without a readable label", nil)
	}
	switch {
	case w.Status == statusProcessing:
		return unknown(codeProcessing, "the label is still being made", nil)
	case w.failed() && w.ShipmentID == p.RemoteID:
		// Nothing was made, says the carrier's own documentation. Why is not said, so it may be tried again.
		return carrier.Result{
			Outcome: carrier.NotBought, AboutOrder: true,
			Code: codeLabelError, Message: "the carrier could not make the label",
		}
	case !w.valid():
		return unknown(carrierhttp.CodeMalformed, "the carrier responded without a readable label", nil)
	}
	label := w.label(p.Reference, a.cfg.Currency)
	if len(label.Pieces) == 0 { // Otherwise the file holds all pieces.
		label.DocumentLink = w.address(p.Shipment.Format)
	}
	if code, message := a.compare(w, label, p); code != "" {
		return unknown(code, message, &label)
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label}
}

func unknown(code, message string, evidence *carrier.Label) carrier.Result {
	return carrier.Result{Outcome: carrier.Unknown, Code: code, Message: message, Label: evidence}
}

// failed is true of a label that was not made. One with a tracking number contradicts itself.
func (w wireLabel) failed() bool {
	return w.Status == statusError && w.TrackingNumber == "" && idPattern.MatchString(w.LabelID)
}

func (w wireLabel) voided() bool { return w.Voided || w.Status == statusVoided }

// ours tells whether the label is of the configured account with a carrier, as far as it says.
func (a *Adapter) ours(w wireLabel) bool { return w.CarrierID == "" || w.CarrierID == a.cfg.CarrierID }

// compare returns a code and a sentence if the label is not the one that was ordered.
func (a *Adapter) compare(w wireLabel, l carrier.Label, p carrier.Purchase) (code, message string) {
	limit := p.Shipment.MaxCostCents
	piecesCode, piecesMessage := carrierhttp.ComparePieces(l, p.Shipment)
	switch {
	case w.ShipmentID != p.RemoteID:
		return carrierhttp.CodeWrongShipment, "the label is for another shipment"
	case l.Reference != p.Reference:
		return carrierhttp.CodeWrongReference, "the label is for another reference"
	case l.Voided:
		return codeVoided, "the label is void already"
	case w.Status != statusCompleted:
		return codeLabelError, "the carrier does not say that the label is complete"
	case hasErrors(w.Errors):
		return carrierhttp.CodeErrors, "the carrier responded with a label and with errors"
	case l.TrackingNo == "":
		return carrierhttp.CodeNoTracking, "the label has no tracking number"
	case piecesCode != "":
		return piecesCode, piecesMessage
	case l.Cost.Currency != a.cfg.Currency:
		return carrierhttp.CodeWrongCurrency, "the price is not in the account's currency"
	case l.Service != p.Shipment.Service || !a.ours(w):
		return carrierhttp.CodeWrongService, carrierhttp.WrongService(l.Service, p.Shipment.Service)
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
func (w wireLabel) valid() bool {
	return idPattern.MatchString(w.LabelID) &&
		idPattern.MatchString(w.ShipmentID) &&
		trackingNoPattern.MatchString(w.TrackingNumber) &&
		(w.ExternalShipmentID == nil || referencePattern.MatchString(*w.ExternalShipmentID)) &&
		servicePattern.MatchString(w.ServiceCode)
}

func (w wireLabel) cost() (carrier.Money, bool) {
	total, ok := w.ShipmentCost.Value.money()
	if !ok || w.InsuranceCost.Value == nil {
		return withoutTax(total, 0, w.Details.Value), ok && !w.InsuranceCost.Unreadable
	}
	insurance, ok := w.InsuranceCost.Value.money()
	if insurance.Cents != 0 && insurance.Currency != total.Currency {
		return carrier.Money{}, false
	}
	total.Cents += insurance.Cents
	return withoutTax(total, insurance.Cents, w.Details.Value), ok
}

// label translates a label that is valid. The reference is that of the shipment, under which we
// have made it, where the label does not show it.
func (w wireLabel) label(reference, currency string) carrier.Label {
	if w.ExternalShipmentID != nil {
		reference = referenceOf(*w.ExternalShipmentID, reference)
	}
	l := carrier.Label{
		ID:         w.LabelID,
		TrackingNo: w.TrackingNumber,
		Reference:  reference,
		Service:    w.ServiceCode,
		WeightG:    w.grams(),
		Voided:     w.voided(),
	}
	if to := w.ShipTo.Value; to != nil {
		l.ShipTo = to.plain()
	}
	cost, priced := w.cost()
	// ShipEngine states 0 for a label that is billed later, or to another party.
	l.Cost, l.CostUnknown = carrierhttp.Price(cost, priced && cost.Cents > 0, currency)
	if insurance := w.InsuranceCost.Value; insurance != nil {
		l.Fees = carrierhttp.AddFee(nil, "insurance_cost", insurance.Amount, l.Cost.Currency)
	}
	for range w.formLinks() {
		l.Forms = append(l.Forms, carrier.Form{Kind: carrier.CustomsForm})
	}
	if l.WeightG != 0 {
		l.WeightStepG = units.Ounce.Step(decimals) * int64(len(w.Packages.Value))
	}
	if l.Pieces = w.pieces(); len(l.Pieces) > 0 && l.Pieces[0].TrackingNo != "" {
		l.TrackingNo = l.Pieces[0].TrackingNo
	}
	return l
}
