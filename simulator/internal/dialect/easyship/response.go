package easyship

import (
	"cmp"
	"encoding/json/jsontext"
	"net/http"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

type shipmentResponse struct {
	Shipment shipment `json:"shipment"`
	Meta     metadata `json:"meta"`
}

func newShipmentResponse(r *http.Request, charge ledger.Record) any {
	return shipmentResponse{newShipment(r, charge, true), metadata{RequestID: wire.NewID("")}}
}

type metadata struct {
	RequestID  string      `json:"request_id"`
	Pagination *pagination `json:"pagination,omitzero"`
}

type pagination struct {
	Count int     `json:"count"`
	Page  int     `json:"page"`
	Next  *string `json:"next"`
}

type shipment struct {
	EasyshipShipmentID string        `json:"easyship_shipment_id"`
	ShipmentState      string        `json:"shipment_state"`
	LabelState         string        `json:"label_state"`
	LabelPaidAt        time.Time     `json:"label_paid_at"`
	LabelGeneratedAt   time.Time     `json:"label_generated_at"`
	CreatedAt          time.Time     `json:"created_at"`
	Currency           string        `json:"currency"`
	Courier            courier       `json:"courier"`
	OrderData          orderData     `json:"order_data"`
	OriginAddress      *address      `json:"origin_address"`
	DestinationAddress *address      `json:"destination_address"`
	Parcels            []parcel      `json:"parcels"`
	Rates              []courierRate `json:"rates"`
	Trackings          []tracking    `json:"trackings"`
	ShippingDocuments  []document    `json:"shipping_documents"`
	ShippingSettings   settings      `json:"shipping_settings"`

	Failures []wire.Object `json:"last_failure_http_response_messages"`
}

type courier struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

type courierRate struct {
	CourierID           string         `json:"courier_id"`
	CourierName         string         `json:"courier_name"`
	Currency            string         `json:"currency"`
	ShipmentCharge      jsontext.Value `json:"shipment_charge"`
	FuelSurcharge       jsontext.Value `json:"fuel_surcharge"`
	ShipmentChargeTotal jsontext.Value `json:"shipment_charge_total"`
	TotalCharge         jsontext.Value `json:"total_charge"`
	MaxDeliveryTime     int            `json:"max_delivery_time"`
}

type tracking struct {
	Handler        string `json:"handler"`
	LegNumber      int    `json:"leg_number"`
	TrackingNumber string `json:"tracking_number"`
	TrackingState  string `json:"tracking_state"`
}

type document struct {
	Category             string   `json:"category"`
	Format               string   `json:"format"`
	PageSize             string   `json:"page_size"`
	Required             bool     `json:"required"`
	URL                  *string  `json:"url"`
	Base64EncodedStrings []string `json:"base64_encoded_strings"`
}

// fuelCents is the part of each price that is shown as a fuel surcharge.
const fuelCents = 45

// newShipment lists the charged rate between the rates of two other couriers.
func newShipment(r *http.Request, charge ledger.Record, withDocuments bool) shipment {
	stored := ledger.DecodeRequest[orderRequest](charge)
	rate := func(courier, name string, cents int64) courierRate {
		return courierRate{
			CourierID: courier, CourierName: name, Currency: charge.Currency,
			ShipmentCharge: wire.Amount(cents - fuelCents), FuelSurcharge: wire.Amount(fuelCents),
			ShipmentChargeTotal: wire.Amount(cents), TotalCharge: wire.Amount(cents), MaxDeliveryTime: tariff.TransitDays(courier),
		}
	}
	stored.OrderData.PlatformOrderNumber = charge.Reference
	to := stored.DestinationAddress
	core.Correct(&to.Line1, &to.Line2, &to.City, &to.PostalCode)
	sh := shipment{
		EasyshipShipmentID: charge.LabelID,
		ShipmentState:      "created",
		LabelState:         "generated",
		LabelPaidAt:        charge.At,
		LabelGeneratedAt:   charge.At,
		CreatedAt:          charge.At,
		Currency:           charge.Currency,
		Courier:            courier{charge.Order.Service, "Courier"},
		OrderData:          stored.OrderData,
		OriginAddress:      stored.OriginAddress,
		DestinationAddress: to,
		Parcels:            stored.Parcels,
		Rates: []courierRate{
			rate("7a1e0b6c-0000-4000-8000-00000000000a", "Another", 199),
			rate(charge.Order.Service, "Courier", charge.AmountCents),
			rate("7a1e0b6c-0000-4000-8000-00000000000b", "A third", 9900),
		},
		ShippingSettings: stored.ShippingSettings,
	}
	if charge.TrackingNo != "" {
		sh.Trackings = []tracking{{"easyship", 1, charge.TrackingNo, "pending"}}
	}
	if charge.Failed {
		sh.LabelState, sh.Trackings, withDocuments = "failed", nil, false
		sh.Failures = []wire.Object{{"code": "1019000", "content": "The house number is missing."}}
	}
	if charge.Voided {
		sh.ShipmentState, sh.LabelState = "cancelled", "voided"
	}
	if withDocuments && !charge.Voided {
		sh.ShippingDocuments = newDocuments(r, charge, stored.ShippingSettings.PrintingOptions.Format)
	}
	return sh
}

// newDocuments puts a packing slip first, so that clients must select the label by category.
func newDocuments(r *http.Request, charge ledger.Record, wanted string) []document {
	wanted = cmp.Or(wanted, string(charge.Order.Format))
	label := document{Category: "label", Format: wanted, PageSize: "4x6", Required: true}
	if wanted == "url" {
		label.URL = new(wire.URL(r, "/easyship/files/"+charge.LabelID+".pdf"))
	} else {
		label.Base64EncodedStrings = []string{render.LabelBase64(charge, charge.Order.Format)}
	}
	slip := document{Category: "packing_slip", Format: "pdf", PageSize: "A4"}
	return []document{slip, label}
}
