package shipengine

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
)

// Codes of a shipment that is not to be bought.
const (
	codeTooLong      = "reference_too_long"
	codeTaken        = "reference_taken" // by a shipment that is not the ordered one
	codeShipmentErrs = "shipment_has_errors"
)

// maxReference is where ShipEngine cuts an external_shipment_id off without a word [documented]: two
// longer ones could become the same.
const maxReference = 50

// statusSold is the shipment_status of one with a label [documented].
const statusSold = "label_purchased"

// Prepare implements [carrier.Preparer] by creating a shipment with the reference. ShipEngine refuses a duplicate reference
// with an undocumented code. After any refusal, Prepare therefore looks the reference up, and reuses a shipment that
// matches the order.
//
// A shipment of another recipient is never bought or changed, and the order takes its next external id. If that shipment is
// sold, it could be the order's own with a rewritten address. It is therefore reported for review, unless the order has
// already moved on from its first carrier key, as it does after that review.
func (a *Adapter) Prepare(ctx context.Context, p carrier.Purchase) carrier.Preparation {
	_, generation, _ := carrier.ParseKey(p.CarrierKey)
	for _, p.Reference = range externalIDs(p.Reference) {
		made := a.prepare(ctx, p)
		if made.Refusal.Code != carrier.CodeOtherRecipient {
			return made
		}
		if made.Sold && generation <= 1 {
			return carrier.Preparation{Refusal: made.Refusal}
		}
	}
	return refused(carrier.Rejected, codeTaken, "the carrier knows the reference with shipments of other recipients")
}

// prepare creates or reuses the shipment whose external id is p.Reference.
func (a *Adapter) prepare(ctx context.Context, p carrier.Purchase) carrier.Preparation {
	if len(p.Reference) > maxReference {
		return refused(carrier.Rejected, codeTooLong, fmt.Sprintf("the carrier takes references of at most %d characters", maxReference))
	}
	order, err := a.encodeOrder(p)
	if err != nil {
		return refused(carrier.Rejected, carrierhttp.CodeUnencodable, "the shipment holds text that is not UTF-8")
	}
	req := a.client.Request(ctx, http.MethodPost, "shipments")
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		failed.Outcome = carrier.NotBought // Creating a shipment is free.
		return carrier.Preparation{Refusal: *failed}
	}
	made, recoverable := a.judgePrepared(p, answer)
	if !recoverable {
		return made
	}
	return a.recover(ctx, p, made)
}

func refused(outcome carrier.Outcome, code, message string) carrier.Preparation {
	return carrier.Preparation{Refusal: carrier.Result{Outcome: outcome, Code: code, Message: message}}
}

// judgePrepared reads the answer to the first step, and tells whether the shipment may be there already.
// It never knows an unknown: a shipment that may or may not have been made costs nothing.
func (a *Adapter) judgePrepared(p carrier.Purchase, answer carrierhttp.Answer) (made carrier.Preparation, recoverable bool) {
	if !answer.Succeeded() {
		c := readErrors(answer).markCauses(p.Shipment)
		refusal := c.result(p, answer)
		refusal.Outcome, refusal.AboutOrder = classifyPrepared(answer.Status, c)
		switch answer.Status {
		case http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity:
			recoverable = len(c) > 0
		}
		refusal = carrierhttp.AttributeUnsold(answer.Refusal(refusal), answer.UnredactedReason(), p.Shipment)
		return carrier.Preparation{Refusal: refusal}, recoverable
	}
	var body struct {
		HasErrors bool       `json:"has_errors"`
		Shipments []shipment `json:"shipments"`
	}
	if !answer.Decode(&body) || len(body.Shipments) != 1 {
		return refused(carrier.NotBought, carrierhttp.CodeMalformed, "the carrier's response is not a shipment"), false
	}
	s := body.Shipments[0]
	if body.HasErrors || hasErrors(s.Errors) {
		// The errors have no code, so only their text can show the cause.
		faulty := refused(carrier.NotBought, codeShipmentErrs, carrierhttp.Reason(s.Errors, p.Shipment))
		faulty.Refusal.AboutOrder = true
		faulty.Refusal = carrierhttp.AttributeUnsold(faulty.Refusal, string(s.Errors), p.Shipment)
		return faulty, true
	}
	return a.judgeShipment(p, s), false
}

// recover looks for the shipment that an earlier call has made. If there is none, the refusal stands.
func (a *Adapter) recover(ctx context.Context, p carrier.Purchase, refusal carrier.Preparation) carrier.Preparation {
	s, err := a.byReference(ctx, p.Reference)
	switch {
	case errors.Is(err, errNoShipment):
		return refusal
	case err != nil:
		blocked := carrierhttp.Blocked(err)
		blocked.Code, blocked.Message = carrierhttp.CodeNoAnswer, "a shipment that may have been made could not be looked up"
		return carrier.Preparation{Refusal: blocked}
	case s.forOtherRecipient(p.Shipment):
		taken := refused(carrier.Rejected, carrier.CodeOtherRecipient, "the reference belongs to a shipment of another recipient")
		taken.Sold = s.ShipmentStatus == statusSold
		return taken
	}
	rerouted := s
	rerouted.CarrierID, rerouted.ServiceCode = a.cfg.CarrierID, p.Shipment.Service
	// The comparison does not cover declared goods, a return address or a parcel's description, so those are always sent again.
	uncompared := p.Shipment.DeclaresGoods() || p.Shipment.ReturnAddress != nil || limits.ParcelDescription(p.Shipment) != ""
	outdated := uncompared || !a.matches(p, s) || !strings.HasPrefix(s.ShipDate.Value, p.Shipment.ShipDate)
	if s.ShipmentStatus == "pending" && outdated && a.matches(p, rerouted) {
		return a.reroute(ctx, p, s.ShipmentID)
	}
	return a.judgeShipment(p, s)
}

// reroute changes the carrier, service or ship date of an unsold shipment. An order always keeps its
// reference, and ShipEngine allows one shipment per reference.
func (a *Adapter) reroute(ctx context.Context, p carrier.Purchase, id string) carrier.Preparation {
	answer, err := a.client.Call(ctx, http.MethodPut, a.newShipment(p), "shipments", id)
	if err != nil {
		return carrier.Preparation{Refusal: carrierhttp.Blocked(err)}
	}
	s, err := readByReference(answer, p.Reference)
	if err != nil {
		refusal, _ := a.judgePrepared(p, answer)
		return refusal
	}
	return a.judgeShipment(p, s)
}

// judgeShipment tells whether a shipment is the ordered one. One that is sold is told of as it is, whatever
// was ordered: it is paid for under our reference, and a look-up compares it.
func (a *Adapter) judgeShipment(p carrier.Purchase, s shipment) carrier.Preparation {
	switch {
	case !idPattern.MatchString(s.ShipmentID):
		return refused(carrier.NotBought, carrierhttp.CodeMalformed, "the carrier's response is not a shipment")
	case s.ExternalShipmentID == p.Reference && s.ShipmentStatus == statusSold:
		return carrier.Preparation{RemoteID: s.ShipmentID, Sold: true}
	case !a.matches(p, s):
		return refused(carrier.Rejected, codeTaken, "the carrier knows the reference with another shipment")
	}
	return carrier.Preparation{RemoteID: s.ShipmentID}
}

// matches compares the fields that the carrier shows, except the recipient, which only an existing shipment can get wrong.
func (a *Adapter) matches(p carrier.Purchase, s shipment) bool {
	weighed, ordered := grams(s.Packages), grams(newParcels(p.Shipment))
	return s.ExternalShipmentID == p.Reference &&
		(s.CarrierID == "" || s.CarrierID == a.cfg.CarrierID) &&
		(s.ServiceCode == "" || s.ServiceCode == p.Shipment.Service) &&
		(len(s.Packages) == 0 || len(s.Packages) == p.Shipment.PieceCount()) &&
		(weighed == 0 || weighed == ordered)
}

var errNoShipment = errors.New("the carrier has no shipment of the reference")

// byReference asks for the one shipment that bears a reference.
func (a *Adapter) byReference(ctx context.Context, reference string) (shipment, error) {
	answer, err := a.client.Get(ctx, nil, "shipments", "external_shipment_id", reference)
	if err != nil {
		return shipment{}, err
	}
	return readByReference(answer, reference)
}

func readByReference(answer carrierhttp.Answer, reference string) (shipment, error) {
	switch {
	case answer.Status == http.StatusNotFound && len(readErrors(answer)) > 0:
		return shipment{}, errNoShipment
	case answer.Status != http.StatusOK:
		return shipment{}, answer.Err()
	}
	var s shipment
	if !answer.Decode(&s) || !idPattern.MatchString(s.ShipmentID) || s.ExternalShipmentID != reference {
		return shipment{}, errors.New("carrier's response is not the shipment of the reference")
	}
	return s, nil
}

// hasErrors is true of anything but an absent, null or empty list.
func hasErrors(raw jsontext.Value) bool {
	var list []jsontext.Value
	return len(raw) > 0 && (json.Unmarshal(raw, &list) != nil || len(list) > 0)
}
