package easyship

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// codeNotCreated is the code of a shipment for which Easyship made no label and charged nothing.
const codeNotCreated = "label_not_created"

// paidButFailed reports whether Easyship charged for a label that the courier refused [recorded]. The
// money is returned only when the shipment is cancelled.
func (s shipment) paidButFailed() bool {
	return s.PaidAt != "" && (slices.Contains(unsoldStates, s.State) || s.State == stateVoided && len(s.Trackings) == 0)
}

func (s shipment) cancelled() bool {
	return s.State == stateVoided || s.Lifecycle == "cancelled" && slices.Contains(unsoldStates, s.State)
}

// addresses returns the personal data to redact from a message when the order is not at hand.
func (s shipment) addresses() carrier.Shipment {
	return carrier.Shipment{ShipFrom: *s.Origin.Value.plain(), ShipTo: *cmp.Or(s.Destination.Value, &address{}).plain()}
}

// judgeFailure classifies a 2xx response whose shipment will never get a label. It reports false for
// any other shipment.
func (a *Adapter) judgeFailure(p carrier.Purchase, s shipment, metaErrors jsontext.Value) (carrier.Result, bool) {
	var reasons []string
	_ = json.Unmarshal(metaErrors, &reasons) // anything but a list of strings gives no reason
	reason := cmp.Or(s.lastFailure(), strings.Join(reasons, " "))
	result := carrier.Result{Answered: true, Code: codeNotCreated, Message: carrierhttp.Redact(reason, p.Shipment)}
	s.Order.Number = cmp.Or(s.Order.Number, p.Reference)
	switch {
	case s.Order.Number != p.Reference:
		return carrier.Result{}, false
	case s.paidButFailed():
		label := a.failedLabel(s, reason, p.Shipment)
		result.Outcome, result.Code, result.Message, result.Label = carrier.Unknown, carrier.CodePaidButFailed, label.Failure, &label
		result.Outage = carrierhttp.MentionsFailure(reason, p.Shipment)
	case s.State != "not_created" || reason == "":
		return carrier.Result{}, false
	case carrierhttp.MentionsFunds(result.Message):
		result.Outcome, result.AccountFault = carrier.NotBought, carrier.OutOfFunds
	default:
		result.Outcome, result.AboutOrder = carrier.NotBought, true
		result = carrierhttp.AttributeUnsold(result, reason, p.Shipment)
	}
	return result, true
}

// failedLabel needs nothing but the shipment's id, so that the charge can always be voided.
func (a *Adapter) failedLabel(s shipment, reason string, personal carrier.Shipment) carrier.Label {
	cost, err := s.cost()
	cost.Currency = cmp.Or(cost.Currency, a.cfg.Currency)
	return carrier.Label{
		ID: s.ID, Reference: s.Order.Number, Service: a.couriers[s.Courier.ID], ShipTo: s.recipient(),
		Cost: cost, CostUnknown: err != nil, Voided: s.cancelled(), Test: a.Sandbox(),
		Failure: cmp.Or(carrierhttp.Redact(reason, personal), "the courier could not create the label"),
	}
}
