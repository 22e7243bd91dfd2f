package fedex

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// codeAsynchronous marks a response that names a job instead of a label. The outcome is unknown.
const codeAsynchronous = "asynchronous"

// wireAnswer is the response to a purchase.
type wireAnswer struct {
	Reference carrierhttp.Optional[string] `json:"customerTransactionId"`
	Errors    complaints                   `json:"errors"`
	Output    struct {
		JobID     carrierhttp.Optional[string] `json:"jobId"`
		Shipments []wireShipment               `json:"transactionShipments"`
	} `json:"output"`
}

type wireShipment struct {
	Master    carrierhttp.Optional[string]     `json:"masterTrackingNumber"`
	Service   carrierhttp.Optional[string]     `json:"serviceType"`
	Pieces    []wirePiece                      `json:"pieceResponses"`
	Documents wireDocuments                    `json:"shipmentDocuments"`
	Detail    carrierhttp.Optional[wireDetail] `json:"completedShipmentDetail"`
}

type wireDetail struct {
	Rating      carrierhttp.Optional[wireRating]  `json:"shipmentRating"`
	Operational carrierhttp.Lenient[wireEstimate] `json:"operationalDetail"`
}

// wireEstimate is the delivery estimate of a label. Its fields may be empty.
type wireEstimate struct {
	Transit   carrierhttp.Lenient[string] `json:"transitTime"`
	Date      carrierhttp.Lenient[string] `json:"deliveryDate"`
	Committed carrierhttp.Lenient[string] `json:"commitDate"`
}

func (e wireEstimate) delivery() carrier.Delivery {
	return carrier.NewDelivery(transitDays(e.Transit.Value), cmp.Or(e.Date.Value, e.Committed.Value))
}

type wirePiece struct {
	TrackingNo string                       `json:"trackingNumber"`
	Sequence   carrierhttp.Optional[int]    `json:"packageSequenceNumber"`
	Charge     jsontext.Value               `json:"netChargeAmount"`
	Rate       jsontext.Value               `json:"netRateAmount"`
	Currency   carrierhttp.Optional[string] `json:"currency"`
	Successful *bool                        `json:"successful"`

	// Documents are read apart, since a label with a broken document is bought all the same.
	Documents wireDocuments `json:"packageDocuments"`
}

var errNotALabel = errors.New("not a complete label")

var (
	trackingPattern = regexp.MustCompile(`^[A-Za-z0-9]{1,40}$`)
	servicePattern  = regexp.MustCompile(`^[A-Z0-9_]{1,64}$`)
	echoPattern     = regexp.MustCompile(`^[!-~]{1,64}$`)
)

// judgeSuccess tells a label from an answer that only says 2xx. Any doubt is unknown, with what was read
// as evidence: the label exists and may have been paid for.
func judgeSuccess(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	result := carrier.Result{Outcome: carrier.Unknown, Answered: true}
	var w wireAnswer
	readable := a.Decode(&w)
	label, err := w.label(p, currency)
	if readable && err == nil {
		result.Label = &label
	} else {
		result.Label = readTrackingNo(p, a)
	}
	switch {
	case readable && len(w.Errors) > 0:
		result.Code = w.Errors.code(a.Status)
		result.Message = a.Reason(p.Shipment)
	case readable && w.Output.JobID.Value != "" && (err != nil || label.TrackingNo == ""):
		result.Code, result.Message = codeAsynchronous, "the carrier will make the label later, and names a job"
	case !readable || err != nil:
		result.Code, result.Message = carrierhttp.CodeMalformed, "the carrier responded without a readable label"
	default:
		result.Code, result.Message = compare(label, p, currency)
	}
	if result.Code == "" {
		result.Outcome = carrier.Bought
	}
	return result
}

// readTrackingNo is what a person needs of a label that is not readable otherwise, to find what was paid
// for; nil if there is none.
func readTrackingNo(p carrier.Purchase, a carrierhttp.Answer) *carrier.Label {
	var w struct {
		Output struct {
			Shipments []struct {
				Master string `json:"masterTrackingNumber"`
				Pieces []struct {
					TrackingNo string `json:"trackingNumber"`
				} `json:"pieceResponses"`
			} `json:"transactionShipments"`
		} `json:"output"`
	}
	if !a.Decode(&w) {
		return nil
	}
	for _, s := range w.Output.Shipments {
		numbers := []string{s.Master}
		for _, piece := range s.Pieces {
			numbers = append(numbers, piece.TrackingNo)
		}
		if i := slices.IndexFunc(numbers, trackingPattern.MatchString); i >= 0 {
			return &carrier.Label{ID: numbers[i], TrackingNo: numbers[i], Reference: p.Reference}
		}
	}
	return nil
}

// label reads the one shipment that was ordered. It may have too few pieces.
func (w wireAnswer) label(p carrier.Purchase, currency string) (carrier.Label, error) {
	if len(w.Output.Shipments) != 1 || len(w.Output.Shipments[0].Pieces) == 0 || len(w.Output.Shipments[0].Pieces) > p.Shipment.PieceCount() {
		return carrier.Label{}, errNotALabel
	}
	shipment := w.Output.Shipments[0]
	if !slices.ContainsFunc(shipment.Pieces, func(p wirePiece) bool { return p.Sequence.Unreadable }) {
		slices.SortStableFunc(shipment.Pieces, func(a, b wirePiece) int { return cmp.Compare(a.Sequence.Value, b.Sequence.Value) })
	}
	piece := shipment.Pieces[0]
	parcels := make([]carrierhttp.Parcel, len(shipment.Pieces))
	var forms []carrier.Form
	for i, each := range shipment.Pieces {
		parcels[i] = readParcel(p.Shipment.Format, each.Documents)
		forms = append(forms, parcels[i].Forms...)
	}
	l := carrier.Label{
		TrackingNo: cmp.Or(piece.TrackingNo, shipment.Master.Value),
		Reference:  cmp.Or(w.Reference.Value, p.Reference), // The echo is known only second-hand, so it may be absent.
		Service:    cmp.Or(shipment.Service.Value, p.Shipment.Service),
		Forms:      append(forms, readForms(shipment.Documents)...),
		Document:   parcels[0].Label,
		Delivery:   shipment.Detail.Value.Operational.Value.delivery(),
	}
	l.ID = l.TrackingNo
	if p.Shipment.Pieces != nil {
		l.Pieces = readPieces(shipment.Pieces, parcels)
	}
	if shipment.Service.Unreadable || !servicePattern.MatchString(l.Service) {
		l.Service = ""
	}
	cost, err := shipment.price(currency, p.Shipment.PieceCount())
	l.Cost, l.CostUnknown = carrierhttp.Price(cost, err == nil && cost.Cents > 0, currency)
	for _, surcharge := range shipment.actualRate().Surcharges.Value {
		l.Fees = carrierhttp.AddFee(l.Fees, surcharge.Type, surcharge.Amount, l.Cost.Currency)
	}
	if piece.Successful != nil && !*piece.Successful || !storable(l) {
		return carrier.Label{}, errNotALabel
	}
	return l, nil
}

func storable(l carrier.Label) bool {
	return (l.TrackingNo == "" || trackingPattern.MatchString(l.TrackingNo)) && echoPattern.MatchString(l.Reference)
}

// compare returns a code and a sentence if the label is not the one that was ordered.
func compare(l carrier.Label, p carrier.Purchase, currency string) (code, message string) {
	if l.Reference != p.Reference {
		return carrierhttp.CodeWrongReference, "the response is for another reference"
	}
	return carrierhttp.CompareLabel(l, p.Shipment, currency)
}
