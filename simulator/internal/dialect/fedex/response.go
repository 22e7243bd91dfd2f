package fedex

import (
	"encoding/json/jsontext"
	"net/http"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

type envelope struct {
	TransactionID         string     `json:"transactionId"`
	CustomerTransactionID string     `json:"customerTransactionId,omitzero"`
	Output                any        `json:"output,omitzero"`
	Errors                []apiError `json:"errors,omitzero"`
}

func reply(w http.ResponseWriter, r *http.Request, out any) {
	wire.Reply(w, http.StatusOK, envelope{
		TransactionID: wire.NewID(""), CustomerTransactionID: r.Header.Get(transactionHeader), Output: out,
	})
}

type output struct {
	TransactionShipments []transactionShipment `json:"transactionShipments"`
}

type transactionShipment struct {
	ServiceType          string  `json:"serviceType"`
	ShipDatestamp        string  `json:"shipDatestamp"`
	MasterTrackingNumber string  `json:"masterTrackingNumber,omitzero"`
	PieceResponses       []piece `json:"pieceResponses"`
	Detail               detail  `json:"completedShipmentDetail"`

	Documents []document `json:"shipmentDocuments,omitzero"`
}

type piece struct {
	MasterTrackingNumber  string         `json:"masterTrackingNumber,omitzero"`
	TrackingNumber        string         `json:"trackingNumber,omitzero"`
	PackageSequenceNumber int            `json:"packageSequenceNumber"`
	BaseRateAmount        jsontext.Value `json:"baseRateAmount"`
	NetListRateAmount     jsontext.Value `json:"netListRateAmount"`
	NetRateAmount         jsontext.Value `json:"netRateAmount"`
	NetChargeAmount       jsontext.Value `json:"netChargeAmount"`
	Currency              string         `json:"currency"`
	CustomerReferences    []reference    `json:"customerReferences"`
	PackageDocuments      []document     `json:"packageDocuments"`
}

type document struct {
	ContentType   string `json:"contentType"`
	CopiesToPrint int    `json:"copiesToPrint"`
	DocType       string `json:"docType"`
	EncodedLabel  string `json:"encodedLabel"`
}

type detail struct {
	CarrierCode    string `json:"carrierCode"`
	ShipmentRating struct {
		ActualRateType      string `json:"actualRateType"`
		ShipmentRateDetails []rate `json:"shipmentRateDetails"`
	} `json:"shipmentRating"`
	Operational wire.Object `json:"operationalDetail"`
}

type rate struct {
	RateType       string         `json:"rateType"`
	TotalBase      jsontext.Value `json:"totalBaseCharge"`
	BeforeTax      jsontext.Value `json:"totalNetFedExCharge"`
	TotalTaxes     jsontext.Value `json:"totalTaxes"`
	TotalNetCharge jsontext.Value `json:"totalNetCharge"`
	Currency       string         `json:"currency"`
}

// shipResponse has both the list price and the account's price, which is charged. It echoes the
// reference in two places.
func shipResponse(_ *http.Request, charge ledger.Record) any {
	stored := ledger.DecodeRequest[storedRequest](charge)
	parcel := stored.RequestedShipment.RequestedPackageLineItems[0]
	if charge.Reference != charge.Order.Reference { // the fault wrong_reference
		stored.Transaction = charge.Reference
		for i := range parcel.References {
			parcel.References[i].Value = charge.Reference
		}
	}
	listCents := charge.AmountCents * 5 / 4
	rated := func(rateType string, cents int64) rate {
		tax := tax(cents, charge.Order.ShipFrom.Country, charge.Order.ShipTo.Country)
		return rate{rateType, wire.Amount(listCents), wire.Amount(cents), wire.Amount(tax), wire.Amount(cents + tax), charge.Currency}
	}
	list, price := rated("PAYOR_LIST_SHIPMENT", listCents), rated("PAYOR_ACCOUNT_SHIPMENT", charge.AmountCents)
	shipment := transactionShipment{
		ServiceType:          charge.Order.Service,
		ShipDatestamp:        wire.Date(charge.At),
		MasterTrackingNumber: charge.TrackingNo,
	}
	for i, p := range charge.Parcels() {
		// As in recorded responses, each piece repeats the price of the whole shipment.
		shipment.PieceResponses = append(shipment.PieceResponses, piece{
			MasterTrackingNumber:  charge.TrackingNo,
			TrackingNumber:        p.TrackingNo,
			PackageSequenceNumber: i + 1,
			BaseRateAmount:        list.TotalBase,
			NetListRateAmount:     list.TotalNetCharge,
			NetRateAmount:         price.TotalNetCharge,
			NetChargeAmount:       wire.Amount(0), // as in recorded responses
			Currency:              charge.Currency,
			CustomerReferences:    parcel.References,
			PackageDocuments: []document{{
				ContentType:   "LABEL",
				CopiesToPrint: 1,
				DocType:       stored.RequestedShipment.LabelSpecification.ImageType,
				EncodedLabel:  render.LabelBase64(p, charge.Order.Format),
			}},
		})
	}
	if charge.Order.Customs {
		shipment.Documents = []document{{"COMMERCIAL_INVOICE", 3, "PDF", render.CommercialInvoiceBase64(charge)}}
	}
	if charge.Order.Customs && charge.Order.Format == "zpl" {
		first := &shipment.PieceResponses[0]
		first.PackageDocuments = append(first.PackageDocuments, document{"AUXILIARY", 2, "ZPLII", render.AuxiliaryZPLBase64(charge, "AWB COPY")})
	}
	shipment.Detail.CarrierCode = carrierCode(charge)
	shipment.Detail.Operational = wire.Object{
		"transitTime": transitTime(charge.Order.Service), "deliveryDate": wire.Date(tariff.Arrival(charge.Order.Service, charge.At)),
	}
	shipment.Detail.ShipmentRating.ActualRateType = "PAYOR_ACCOUNT_SHIPMENT"
	shipment.Detail.ShipmentRating.ShipmentRateDetails = []rate{list, price}
	return envelope{
		TransactionID:         wire.NewID(""),
		CustomerTransactionID: stored.Transaction,
		Output:                output{[]transactionShipment{shipment}},
	}
}
