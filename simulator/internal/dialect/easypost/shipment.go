package easypost

import (
	"cmp"
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

// shipment is EasyPost's main object. Only SelectedRate, TrackingCode and PostageLabel show whether it
// was bought: they are null until then.
type shipment struct {
	ID           string         `json:"id"`
	Object       string         `json:"object"`
	Reference    *string        `json:"reference"`
	Mode         string         `json:"mode"`
	CreatedAt    time.Time      `json:"created_at"`
	UpdatedAt    time.Time      `json:"updated_at"`
	IsReturn     bool           `json:"is_return"`
	Status       string         `json:"status"`
	BatchID      *string        `json:"batch_id"`
	OrderID      *string        `json:"order_id"`
	TrackingCode *string        `json:"tracking_code"`
	RefundStatus *string        `json:"refund_status"`
	ToAddress    address        `json:"to_address"`
	FromAddress  address        `json:"from_address"`
	ReturnTo     *address       `json:"return_address,omitzero"`
	Parcel       parcel         `json:"parcel"`
	Options      options        `json:"options"`
	Rates        []shipmentRate `json:"rates"`
	SelectedRate *shipmentRate  `json:"selected_rate"`
	PostageLabel *postageLabel  `json:"postage_label"`
	Fees         []fee          `json:"fees"`
	Messages     []wire.Object  `json:"messages"`

	Tracker wire.Object    `json:"tracker,omitzero"`
	Customs jsontext.Value `json:"customs_info,omitzero"`
	Forms   []wire.Object  `json:"forms"`
}

type address struct {
	ID      string  `json:"id,omitzero"`
	Name    *string `json:"name"`
	Company *string `json:"company"`
	Street1 *string `json:"street1"`
	Street2 *string `json:"street2"`
	City    *string `json:"city"`
	State   *string `json:"state"`
	Zip     *string `json:"zip"`
	Country *string `json:"country"`
	Phone   *string `json:"phone"`
	Email   *string `json:"email"`

	Residential jsontext.Value `json:"residential,omitzero"`
}

type parcel struct {
	ID                string  `json:"id,omitzero"`
	Length            number  `json:"length"`
	Width             number  `json:"width"`
	Height            number  `json:"height"`
	PredefinedPackage *string `json:"predefined_package"`
	Weight            number  `json:"weight"`
}

type options struct {
	Currency     string `json:"currency,omitzero"`
	LabelFormat  string `json:"label_format,omitzero"`
	LabelSize    string `json:"label_size,omitzero"`
	LabelDate    string `json:"label_date,omitzero"`
	Contents     string `json:"content_description,omitzero"`
	PrintCustom1 string `json:"print_custom_1,omitzero"`
	PrintCustom2 string `json:"print_custom_2,omitzero"`
	PrintCustom3 string `json:"print_custom_3,omitzero"`
	Validation   string `json:"address_validation_level,omitzero"`

	Confirmation jsontext.Value `json:"delivery_confirmation,omitzero"`
	Saturday     jsontext.Value `json:"saturday_delivery,omitzero"`
	Payment      jsontext.Value `json:"payment,omitzero"`
	Incoterm     jsontext.Value `json:"incoterm,omitzero"`
	Invoice      jsontext.Value `json:"invoice_number,omitzero"`
	Commerce     jsontext.Value `json:"commerce_type,omitzero"`

	Carriers struct {
		UPS struct {
			Shipper   string `json:"shipper_type,omitzero"`
			Consignee string `json:"consignee_type,omitzero"`
		} `json:"ups,omitzero"`
	} `json:"carrier_options,omitzero"`

	Hazmat       string `json:"hazmat,omitzero"`
	Alcohol      bool   `json:"alcohol,omitzero"`
	DryIce       bool   `json:"dry_ice,omitzero"`
	DryIceWeight string `json:"dry_ice_weight,omitzero"`
	SpecialRates string `json:"special_rates_eligibility,omitzero"`
}

// rated reports whether a shipment with the options gets a rate for the service.
func (o options) rated(service string) bool {
	if strings.HasSuffix(service, "Mail") {
		return o.SpecialRates == "USPS."+strings.ToUpper(service)
	}
	return strings.HasPrefix(service, "Ground") || !wire.OneOf(o.Hazmat, "LIMITED_QUANTITY CLASS_9_NEW_LITHIUM_INDIVIDUAL CLASS_9_USED_LITHIUM")
}

type shipmentRate struct {
	ID               string `json:"id"`
	Object           string `json:"object"`
	Carrier          string `json:"carrier"`
	CarrierAccountID string `json:"carrier_account_id"`
	Service          string `json:"service"`
	Rate             string `json:"rate"`
	Currency         string `json:"currency"`
	ShipmentID       string `json:"shipment_id"`

	DeliveryDays int `json:"delivery_days"`

	// DeliveryDate is null for USPS, as in recorded responses.
	DeliveryDate *time.Time `json:"delivery_date"`
}

type postageLabel struct {
	ID            string  `json:"id"`
	Object        string  `json:"object"`
	LabelFileType string  `json:"label_file_type"`
	LabelSize     string  `json:"label_size"`
	LabelURL      string  `json:"label_url"`
	LabelPDFURL   *string `json:"label_pdf_url"`
	LabelZPLURL   *string `json:"label_zpl_url"`
	LabelEPL2URL  *string `json:"label_epl2_url"`
}

type fee struct {
	Object   string `json:"object"`
	Type     string `json:"type"`
	Amount   string `json:"amount"`
	Charged  bool   `json:"charged"`
	Refunded bool   `json:"refunded"`
}

// offers are the possible rates, deliberately unsorted.
var offers = []struct{ carrier, service string }{
	{"USPS", "Priority"}, {"UPS", "Ground"}, {"USPS", "GroundAdvantage"}, {"USPS", "Express"}, {"UPS", "NextDayAir"}, {"USPS", "MediaMail"}, {"USPS", "LibraryMail"},
}

func (s *server) newShipment(r *http.Request, o orderRequest) shipment {
	now := s.Now().UTC()
	sh := shipment{
		ID:          wire.NewID("shp_"),
		Object:      "Shipment",
		Reference:   nilIfEmpty(o.Shipment.Reference),
		Mode:        mode(r),
		Customs:     o.Shipment.CustomsInfo,
		CreatedAt:   now,
		UpdatedAt:   now,
		IsReturn:    o.Shipment.IsReturn,
		Status:      "unknown",
		ToAddress:   *o.Shipment.ToAddress,
		FromAddress: *o.Shipment.FromAddress,
		ReturnTo:    o.Shipment.ReturnTo,
		Parcel:      *o.Shipment.Parcel,
		Options:     o.Shipment.Options,
	}
	if sh.IsReturn {
		sh.ToAddress, sh.FromAddress = sh.FromAddress, sh.ToAddress
	}
	sh.ToAddress.ID, sh.FromAddress.ID, sh.Parcel.ID = wire.NewID("adr_"), wire.NewID("adr_"), wire.NewID("prcl_")
	account := "ca_simulated"
	if accounts := o.Shipment.CarrierAccounts; len(accounts) > 0 {
		account = accounts[0]
	}
	for _, offer := range offers {
		if !sh.Options.rated(offer.service) {
			continue
		}
		var arrival *time.Time
		if offer.carrier != "USPS" {
			arrival = new(tariff.Arrival(offer.service, now).Truncate(time.Second))
		}
		sh.Rates = append(sh.Rates, shipmentRate{
			ID:               wire.NewID("rate_"),
			Object:           "Rate",
			Carrier:          offer.carrier,
			CarrierAccountID: account,
			Service:          offer.service,
			Rate:             wire.Decimal(tariff.Price(offer.service, wire.Grams(sh.Parcel.Weight.float(), wire.Ounce))),
			Currency:         s.Currency,
			ShipmentID:       sh.ID,
			DeliveryDays:     tariff.TransitDays(offer.service),
			DeliveryDate:     arrival,
		})
	}
	return sh
}

func (sh shipment) ledgerOrder(service string) ledger.Order {
	o := ledger.Order{
		Service: service,
		WeightG: wire.Grams(sh.Parcel.Weight.float(), wire.Ounce),
		Format:  formats[sh.Options.LabelFormat],
	}
	o.Paper = paper(o.Format, sh.Options.LabelSize, service)
	if sh.Reference != nil {
		o.Reference = *sh.Reference
	}
	return o
}

// paper follows EasyPost's guide to label sizes. A UPS label in PNG is 4 by 7 inches even if 4x6 is requested.
func paper(f ledger.Format, requested, service string) ledger.Paper {
	switch {
	case f == "pdf" && requested != "4x6":
		return ledger.Letter
	case f == "png" && slices.Contains(offers, struct{ carrier, service string }{"UPS", service}):
		return ledger.Paper4x7
	case f == "zpl" && requested == "":
		return ledger.Paper4x5
	}
	return ""
}

// purchased returns the shipment with its label. It uses the charge's values, which a fault may have changed.
func purchased(r *http.Request, charge ledger.Record) shipment {
	return withLabel(r, ledger.DecodeRequest[shipment](charge), charge)
}

func withLabel(r *http.Request, sh shipment, charge ledger.Record) shipment {
	core.Correct(sh.ToAddress.Street1, sh.ToAddress.Street2, sh.ToAddress.City, sh.ToAddress.Zip)
	sh.UpdatedAt = charge.At
	sh.Reference = nilIfEmpty(charge.Reference)
	sh.TrackingCode = nilIfEmpty(charge.TrackingNo)
	sh.SelectedRate.Rate = wire.Decimal(charge.AmountCents)
	sh.SelectedRate.Currency = charge.Currency
	sh.PostageLabel = &postageLabel{
		ID:            "pl_" + charge.LabelID,
		Object:        "PostageLabel",
		LabelFileType: render.MediaType(charge.Order.Format),
		LabelSize:     cmp.Or(string(charge.Order.Paper), "4x6"),
		LabelURL:      fileURL(r, charge, charge.Order.Format),
	}
	sh.Fees = []fee{
		{Object: "Fee", Type: "LabelFee", Amount: "0.00000", Charged: true},
		{Object: "Fee", Type: "PostageFee", Amount: wire.Decimal(charge.AmountCents) + "000", Charged: true},
	}
	sh.Fees = append(sh.Fees, defaultInsurance(r)...)
	if charge.Order.Customs {
		sh.Forms = []wire.Object{{"form_type": "commercial_invoice", "form_url": fileURL(r, charge, "invoice.pdf")}}
	}
	if charge.Voided {
		sh.RefundStatus = new("refunded")
	}
	if charge.BilledOnScan {
		sh.RefundStatus = new("not_applicable")
	}
	return sh
}

func fileURL(r *http.Request, charge ledger.Record, f ledger.Format) string {
	return wire.URL(r, "/easypost/files/"+charge.LabelID+"."+string(f))
}

func nilIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
