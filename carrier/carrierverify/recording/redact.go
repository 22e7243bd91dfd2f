package recording

import (
	"fmt"
	"regexp"
	"strings"

	"waybill/carrier"
)

// redacted replaces any text that no rule allows.
const redacted = "redacted"

// redactor gives each identifier, postal code and link of a run one replacement, so that what matched
// in the run also matches in a replay.
type redactor struct {
	reference   string // of the run; it is random and therefore kept
	pseudonyms  map[string]string
	postalCodes [][2]string // the order's, without separators, and their replacements
	links       map[string]string
}

func newRedactor() *redactor {
	return &redactor{pseudonyms: map[string]string{}, links: map[string]string{}}
}

var (
	// idPrefix matches the part of an identifier that adapters interpret.
	idPrefix     = regexp.MustCompile(`^(international-|se-|shp_|order_|rate_|ca_|lbl_)?(1Z)?`)
	plainDate    = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
	keywordText  = regexp.MustCompile(`^[\w.:+/-]{0,80}$`)
	routeSegment = regexp.MustCompile(`^([A-Z]?[a-z_-]*|(v|oauth)\d+(r\d)?)$`)
	separators   = strings.NewReplacer(" ", "", "-", "")
	digit        = regexp.MustCompile(`\d`)
	nonDigit     = regexp.MustCompile(`[^\d -]`)
)

// pseudonym replaces an identifier by a serial number of the same length. Tracking numbers are replaced
// too, because they contain account numbers and lead to addresses.
func (red *redactor) pseudonym(id string) string {
	if id == "" || id == red.reference || plainDate.MatchString(id) {
		return id
	}
	if first, second, ok := strings.Cut(id, ","); ok { // EasyPost's remote id joins two ids.
		return red.pseudonym(first) + "," + red.pseudonym(second)
	}
	prefix := idPrefix.FindString(id)
	rest := id[len(prefix):]
	if _, ok := red.pseudonyms[rest]; !ok {
		red.pseudonyms[rest] = fmt.Sprintf("%0*d", len(rest), len(red.pseudonyms)+1)
	}
	return prefix + red.pseudonyms[rest]
}

// keyword keeps text that has the form of a code.
func keyword(text string) string {
	if !keywordText.MatchString(text) {
		return redacted
	}
	return text
}

// hide replaces text that is not empty.
func hide(text, replacement string) string {
	if text == "" {
		return ""
	}
	return replacement
}

// postalCode returns the replacement of one of the order's postal codes, which the carrier may have
// shortened or completed.
func (red *redactor) postalCode(text string) string {
	code := strings.ToUpper(separators.Replace(text))
	for _, known := range red.postalCodes {
		if code != "" && (strings.HasPrefix(code, known[0]) || strings.HasPrefix(known[0], code)) {
			return known[1]
		}
	}
	return hide(text, redacted)
}

// addPostalCode returns a replacement of the same form.
func (red *redactor) addPostalCode(code string) string {
	if code == "" {
		return ""
	}
	replacement := nonDigit.ReplaceAllString(digit.ReplaceAllString(code, "1"), "A")
	red.postalCodes = append(red.postalCodes, [2]string{strings.ToUpper(separators.Replace(code)), replacement})
	return replacement
}

func (red *redactor) call(c Call) Call {
	if c.Reference != "" {
		red.reference = c.Reference
	}
	return Call{
		Op: c.Op, Shipment: red.shipment(c.Shipment), Reference: c.Reference, CarrierKey: hide(c.CarrierKey, redacted), Since: c.Since.UTC(),
		AgeMS:    c.AgeMS,
		RemoteID: red.pseudonym(c.RemoteID), LabelID: red.pseudonym(c.LabelID), TrackingNo: red.pseudonym(c.TrackingNo),
	}
}

// shipment copies the fields that are not personal, so that a new field is left out until it is listed.
func (red *redactor) shipment(s carrier.Shipment) carrier.Shipment {
	out := carrier.Shipment{
		Service: s.Service, WeightG: s.WeightG, Dimensions: s.Dimensions, Exact: s.Exact, Format: s.Format, MaxCostCents: s.MaxCostCents, Revision: s.Revision,
		ShipFrom: red.address(s.ShipFrom), ShipTo: red.address(s.ShipTo), ShipDate: s.ShipDate, TimeZone: s.TimeZone, PayOnUse: s.PayOnUse, Pieces: s.Pieces,
		References: [2]string{hide(s.References[0], redacted), hide(s.References[1], redacted)},
		Options: carrier.Options{
			Signature: s.Signature, InsuredValue: s.InsuredValue, SaturdayDelivery: s.SaturdayDelivery, Packaging: s.Packaging,
			LabelSize: s.LabelSize, LabelDPI: s.LabelDPI, Return: s.Return, DangerousGoods: s.DangerousGoods, DryIce: s.DryIce, Alcohol: s.Alcohol,
			ShipToConfirmed: s.ShipToConfirmed,
		},
	}
	if s.ReturnAddress != nil {
		out.ReturnAddress = new(red.address(*s.ReturnAddress))
	}
	if b := s.Billing; b != nil {
		out.Billing = &carrier.Billing{Payer: b.Payer, Account: red.pseudonym(b.Account), PostalCode: red.addPostalCode(b.PostalCode), Country: b.Country}
	}
	if s.Customs != nil {
		out.Customs = red.customs(*s.Customs)
	}
	return out
}

// address keeps the country and the state, which decide the route.
func (red *redactor) address(a carrier.Address) carrier.Address {
	return carrier.Address{
		Name: hide(a.Name, redacted), Company: hide(a.Company, redacted), Street1: hide(a.Street1, redacted), Street2: hide(a.Street2, redacted),
		City: hide(a.City, redacted), State: a.State, PostalCode: red.addPostalCode(a.PostalCode), Country: a.Country,
		Phone: hide(a.Phone, "2025550199"), Email: hide(a.Email, "redacted@carrier.invalid"), Residential: a.Residential,
	}
}

func (red *redactor) customs(c carrier.Customs) *carrier.Customs {
	out := &carrier.Customs{
		Contents: c.Contents, Explanation: hide(c.Explanation, redacted), Buyer: c.Buyer, Currency: c.Currency, DutiesPaidBy: c.DutiesPaidBy,
		Undeliverable: c.Undeliverable, Signer: hide(c.Signer, redacted), InvoiceNo: hide(c.InvoiceNo, redacted),
		ExportFiling: carrier.ExportFiling{ITN: hide(c.ExportFiling.ITN, "X00000000000000"), Exemption: c.ExportFiling.Exemption},
	}
	for _, item := range c.Items {
		ids := item.ProductIDs
		out.Items = append(out.Items, carrier.CustomsItem{
			Description: redacted, Quantity: item.Quantity, UnitValueCents: item.UnitValueCents, NetWeightG: item.NetWeightG, HSCode: item.HSCode, Origin: item.Origin,
			ProductIDs: carrier.ProductIDs{Merchant: hide(ids.Merchant, redacted), Manufacturer: hide(ids.Manufacturer, redacted), GTIN: hide(ids.GTIN, "00000000")},
		})
	}
	for _, id := range c.TaxIDs {
		out.TaxIDs = append(out.TaxIDs, carrier.TaxID{Party: id.Party, Type: id.Type, Number: red.pseudonym(separators.Replace(id.Number)), Country: id.Country})
	}
	return out
}
