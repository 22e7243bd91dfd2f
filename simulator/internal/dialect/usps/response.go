package usps

import (
	"encoding/json/jsontext"
	"fmt"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

// labelResponse is the response to a purchase. It does not echo the reference.
type labelResponse struct {
	LabelAddress       address        `json:"labelAddress"`
	RoutingInformation string         `json:"routingInformation"`
	TrackingNumber     string         `json:"trackingNumber,omitzero"`
	ConstructCode      string         `json:"constructCode"`
	SKU                string         `json:"SKU"`
	Postage            jsontext.Value `json:"postage"`
	ExtraServices      []any          `json:"extraServices"`
	Fees               []fee          `json:"fees"`
	Zone               string         `json:"zone"`
	MailingDate        string         `json:"mailingDate"`
	WeightUOM          string         `json:"weightUOM"`
	Weight             float64        `json:"weight"`
	LabelImage         string         `json:"labelImage,omitzero"`

	InternationalNumber string `json:"internationalTrackingNumber,omitzero"`
	ReturnImage         string `json:"returnLabelImage,omitzero"`

	Commitment wire.Object `json:"commitment,omitzero"`
	Duties     wire.Object `json:"prepaidDutiesTaxesFees,omitzero"`
}

type fee struct {
	Name  string         `json:"name"`
	SKU   string         `json:"SKU"`
	Price jsontext.Value `json:"price"`
}

// The price is the sum of the postage and these fees.
const (
	trackingCents = 35
	feeCents      = 120
)

func newLabel(charge ledger.Record, f ledger.Format) labelResponse {
	body := ledger.DecodeRequest[orderRequest](charge)
	label := labelResponse{
		LabelAddress:       *body.ToAddress,
		RoutingInformation: "420" + body.ToAddress.ZIPCode,
		TrackingNumber:     charge.TrackingNo,
		ConstructCode:      "C03",
		SKU:                "DUXP0XXXXC01010",
		Postage:            wire.Amount(charge.AmountCents - trackingCents - feeCents),
		ExtraServices:      []any{fee{"USPS Tracking", "DXTP0EXXXCX0000", wire.Amount(trackingCents)}},
		Fees:               []fee{{"Nonstandard Length", "D811XUXXXXX0000", wire.Amount(feeCents)}},
		Zone:               "05",
		MailingDate:        body.Package.MailingDate + "T00:00:00Z",
		WeightUOM:          "lb",
		Weight:             body.Package.Weight,
		LabelImage:         render.LabelBase64(charge, f),
	}
	to := &label.LabelAddress
	core.Correct(&to.StreetAddress, &to.SecondaryAddress, &to.City, &to.ZIPCode)
	if zip, plus4, corrected := strings.Cut(to.ZIPCode, "-"); corrected {
		to.ZIPCode, to.ZIPPlus4 = zip, plus4
	}
	switch classes[body.Package.MailClass] {
	case internationalRoute:
		label.MailingDate = body.Package.MailingDate
		label.InternationalNumber, label.TrackingNumber = label.TrackingNumber, ""
		label.ExtraServices = []any{}
		duties := readFacts(internationalRoute, charge.Request).prepaid()
		label.Postage = wire.Amount(charge.AmountCents - feeCents - duties.total())
		if duties.total() > 0 {
			label.Duties = duties.breakdown("itemCosts")
			label.ExtraServices = []any{
				wire.Object{"serviceID": "370", "serviceName": "USPS Delivery Duties Paid Fee", "price": 0},
				wire.Object{"serviceID": "371", "serviceName": "Prepaid Duties, Taxes, and Fees", "price": wire.Amount(duties.total())},
			}
		}
	case returnRoute:
		label.ReturnImage, label.LabelImage = label.LabelImage, ""
	default:
		label.Commitment = commitment(body.Package.MailClass, body.Package.MailingDate)
	}
	return label
}

// commitment is the delivery estimate of a domestic parcel.
func commitment(class, mailingDate string) wire.Object {
	estimate := wire.Object{"name": fmt.Sprint(tariff.TransitDays(class), " Days")}
	if sent, err := time.Parse(time.DateOnly, mailingDate); err == nil {
		estimate["expectedDeliveryDate"] = tariff.Arrival(class, sent).Format(time.DateOnly)
	}
	return estimate
}

// newReprint separates the image from the label's other fields. A return has its own field names, and
// the breakdown of prepaid duties is left out.
func newReprint(charge ledger.Record, f ledger.Format, number int) wire.Object {
	label := newLabel(charge, f)
	image := label.LabelImage + label.ReturnImage
	label.LabelImage, label.ReturnImage, label.Duties = "", "", nil
	prefix := "label"
	if classes[charge.Order.Service] == returnRoute {
		prefix = "returnLabel"
	}
	return wire.Object{
		prefix + "Metadata": label, prefix + "Image": image,
		"reprintInfo": wire.Object{"reprintNumber": number, "reprintLimit": maxReprints},
	}
}
