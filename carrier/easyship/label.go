package easyship

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// codeNotYet marks a successful response without a usable label. The outcome is unknown.
const codeNotYet = "label_not_ready"

// The states of a label (documented). One that is pending, generating or technical_failed may still
// come: Easyship tries again by itself.
var (
	madeStates   = []string{"generated", "printed", "reported", "shipping_document_generated", "void_failed", stateVoided}
	unsoldStates = []string{"not_created", "failed"}
)

const stateVoided = "voided"

// shipment is what Easyship writes of one, in answers to a purchase and in look-ups.
type shipment struct {
	ID        string                       `json:"easyship_shipment_id"`
	State     string                       `json:"label_state"`
	PaidAt    string                       `json:"label_paid_at"`
	Lifecycle string                       `json:"shipment_state"`
	CreatedAt carrierhttp.Optional[string] `json:"created_at"` // RFC 3339
	Courier   struct {
		ID string `json:"id"`
	} `json:"courier"`
	Order     orderData `json:"order_data"`
	Trackings []struct {
		Number string `json:"tracking_number"`
	} `json:"trackings"`
	Rates       carrierhttp.Optional[[]courierRate]    `json:"rates"`
	Parcels     carrierhttp.Optional[[]weighedParcel]  `json:"parcels"`
	Origin      carrierhttp.Optional[address]          `json:"origin_address"`
	Destination carrierhttp.Optional[*address]         `json:"destination_address"`
	Failures    carrierhttp.Optional[[]courierFailure] `json:"last_failure_http_response_messages"`

	// Documents are read apart, since a label with a broken document is bought all the same.
	Documents documents `json:"shipping_documents"`
}

type weighedParcel struct {
	Weight jsontext.Value `json:"total_actual_weight"`
}

type courierFailure struct {
	Message string `json:"message"`
	Content string `json:"content"`
}

// createdAt is the zero time if the carrier's cannot be read: what it would only put in order is not worth
// a label.
func (s shipment) createdAt() time.Time {
	at, _ := time.Parse(time.RFC3339, s.CreatedAt.Value)
	return at
}

var (
	// The id goes into a path, so it holds nothing that could make another path of it.
	idPattern        = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
	trackingPattern  = regexp.MustCompile(`^[!-~]{1,64}$`)
	referencePattern = regexp.MustCompile(`^[!-~]{1,64}$`)
	servicePattern   = idPattern
)

// weightStepG is a hundredth of a kilogram: how many decimals Easyship keeps is not stated.
const weightStepG = 10

var errNotALabel = errors.New("not a complete label")

// judgeSuccess tells a label from an answer that only says 2xx. Any doubt is unknown, with what was read
// as evidence: the label exists and may have been paid for.
func (a *Adapter) judgeSuccess(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	result := carrier.Result{Outcome: carrier.Unknown, Answered: true}
	var body struct {
		Shipment *shipment `json:"shipment"`
		Meta     carrierhttp.Optional[struct {
			Errors jsontext.Value `json:"errors"`
		}] `json:"meta"`
	}
	if !answer.Decode(&body) || body.Shipment == nil || !idPattern.MatchString(body.Shipment.ID) {
		result.Code, result.Message = carrierhttp.CodeMalformed, "the carrier's response contains no readable shipment"
		return result
	}
	s := *body.Shipment
	if failure, decided := a.judgeFailure(p, s, body.Meta.Value.Errors); decided {
		return failure
	}
	label, err := a.label(s, p.Shipment.Format)
	if err == nil {
		result.Label = &label
	}
	switch {
	case answer.Status == http.StatusAccepted && err != nil || !slices.Contains(madeStates, s.State):
		result.Code = codeNotYet
		result.Message = carrierhttp.Redact(strings.TrimSuffix("the label is "+s.State+": "+s.lastFailure(), ": "), p.Shipment)
	case err != nil:
		result.Code, result.Message = carrierhttp.CodeMalformed, "the carrier's response contains no complete label"
	default:
		result.Code, result.Message = compare(label, p, a.cfg.Currency)
	}
	if result.Code == "" && answer.TellsError() {
		result.Code, result.Message = carrierhttp.CodeErrors, "the carrier responded with a label and with an error"
	}
	if result.Code == "" {
		result.Outcome = carrier.Bought
	}
	return result
}

func (s shipment) lastFailure() string {
	var reasons []string
	for _, f := range s.Failures.Value {
		reasons = append(reasons, cmp.Or(f.Content, f.Message))
	}
	return strings.TrimSpace(strings.Join(reasons, " "))
}

// label translates a shipment whose label may lack a tracking number, a price or a weight.
func (a *Adapter) label(s shipment, format carrier.Format) (carrier.Label, error) {
	if len(s.Parcels.Value) > 1 {
		return carrier.Label{}, errNotALabel
	}
	parcel := readDocuments(format, s.Documents)
	l := carrier.Label{
		ID:          s.ID,
		Reference:   s.Order.Number,
		Service:     a.couriers[s.Courier.ID],
		WeightG:     s.weight(),
		WeightStepG: weightStepG,
		Document:    parcel.Label,
		Forms:       append(parcel.Forms, linkedForms(s.Documents)...),
		Voided:      s.cancelled(),
		Test:        a.Sandbox(),
		Delivery:    s.delivery(),
		ShipTo:      s.recipient(),
	}
	cost, err := s.cost()
	l.Cost, l.CostUnknown = carrierhttp.Price(cost, err == nil, a.cfg.Currency)
	if l.Service == "" {
		l.Service = s.Courier.ID // not one that we order from
	}
	if len(s.Trackings) > 0 {
		l.TrackingNo = s.Trackings[0].Number
	}
	if !idPattern.MatchString(l.ID) || !idPattern.MatchString(l.Service) || !referencePattern.MatchString(l.Reference) ||
		l.TrackingNo != "" && !trackingPattern.MatchString(l.TrackingNo) {
		return carrier.Label{}, errNotALabel
	}
	return l, nil
}

func (s shipment) recipient() *carrier.Address {
	if s.Destination.Value == nil {
		return nil
	}
	return s.Destination.Value.plain()
}

// delivery is the estimate of the courier that was chosen. Easyship gives a range of days, of which this is the end.
func (s shipment) delivery() carrier.Delivery {
	for _, rate := range s.Rates.Value {
		if rate.Courier == s.Courier.ID {
			return carrier.NewDelivery(int(rate.Days), "")
		}
	}
	return carrier.Delivery{}
}

// cost is the rate of the courier that was chosen: the answer lists those of the others too.
func (s shipment) cost() (carrier.Money, error) {
	for _, rate := range s.Rates.Value {
		if rate.Courier == s.Courier.ID && carrier.IsCurrency(rate.Currency) {
			return rate.cost()
		}
	}
	return carrier.Money{}, errNotALabel
}

// weight returns the weight of the one parcel in grams, or 0 if it is not readable.
func (s shipment) weight() int64 {
	if len(s.Parcels.Value) == 0 {
		return 0
	}
	grams, err := units.Kilogram.ToMetric(string(s.Parcels.Value[0].Weight))
	if err != nil {
		return 0
	}
	return grams
}

// compare returns a code and a sentence if the label is not the one that was ordered. Easyship says
// nothing of a key that comes with another body, so what comes back is compared.
func compare(l carrier.Label, p carrier.Purchase, currency string) (code, message string) {
	limit := p.Shipment.MaxCostCents
	switch {
	case l.Reference != p.Reference:
		return carrierhttp.CodeWrongReference, "the label is for another reference"
	case l.TrackingNo == "":
		return carrierhttp.CodeNoTracking, "the label has no tracking number"
	case l.Voided:
		return codeNotYet, "the label is voided"
	case l.Cost.Currency != currency:
		return carrierhttp.CodeWrongCurrency, "the price is not in the account's currency"
	case l.Service != p.Shipment.Service:
		return carrierhttp.CodeWrongService, carrierhttp.WrongService(l.Service, p.Shipment.Service)
	case l.WeightG != 0 && max(l.WeightG-p.Shipment.WeightG, p.Shipment.WeightG-l.WeightG) > l.WeightStepG:
		return carrierhttp.CodeWrongWeight, "the label is for another weight"
	case limit != nil && l.Cost.Cents > *limit:
		return carrier.CodeOverPrice, "bought above the price limit"
	}
	return "", ""
}
