// Package normalize rewrites a shipment as a shop sent it into the form that a carrier accepts. It
// runs once, on acceptance, and applying it twice changes nothing further. It cuts no text except a company's name.
package normalize

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/internal/timezone"
)

// Defaults are an account's values for what an order omits.
type Defaults struct {
	// Phone and Email replace a missing or unusable phone number or email address.
	Phone, Email string

	// TimeZone is the warehouse's. If it is empty, the sender's state decides, and otherwise UTC.
	TimeZone string
	Schedule calendar.Schedule

	// ReturnsPrepaid is true if the account pays for return labels when they are created.
	ReturnsPrepaid bool
}

// Shipment returns the normalised shipment and the JSON pointers of the fields that it changed. It
// does not modify anything that s points to.
func (d Defaults) Shipment(c carrier.Describer, s carrier.Shipment, orderID string, now time.Time) (carrier.Shipment, []string) {
	given := s
	place(&s.ShipFrom)
	place(&s.ShipTo)
	offered := c.Limits(s)
	s.Service = spelledAs(slices.Concat(offered.Services, offered.CommonServices), s.Service)
	var changed []string
	l := c.Limits(s)
	if needlessDeclaration(s, l) {
		s.Customs, changed = nil, []string{"/customs"}
		l = c.Limits(s)
	}
	d.address(&s.ShipFrom, l.Address)
	d.address(&s.ShipTo, l.Address)
	if s.ReturnAddress != nil {
		s.ReturnAddress = new(*s.ReturnAddress)
		place(s.ReturnAddress)
		d.address(s.ReturnAddress, l.Address)
	}
	s.DangerousGoods, s.Alcohol = carrier.DangerousGoods(keyword(string(s.DangerousGoods))), carrier.Alcohol(keyword(string(s.Alcohol)))
	s.References = [2]string{Text(s.References[0]), Text(s.References[1])}
	s.Signature, s.LabelSize = keyword(s.Signature), keyword(s.LabelSize)
	s.Packaging = spelledAs(l.Packaging, s.Packaging)
	s.InsuredValue = amount(s.InsuredValue)
	if s.Pieces != nil {
		pieces := slices.Clone(*s.Pieces)
		for i := range pieces {
			pieces[i].InsuredValue = amount(pieces[i].InsuredValue)
		}
		s = s.WithPieces(pieces)
	}
	if s.Billing != nil {
		s.Billing = billing(*s.Billing)
	}
	if s.Customs != nil {
		s.Customs = customs(*s.Customs)
	}
	if l.ASCIIInZPL && s.Format == carrier.ZPL && !s.LookupOnly {
		d.printInASCII(&s, l.Address)
		orderID = ASCII(orderID)
	}
	fitCompanies(&s, given, l.Address)
	if s != given {
		changed = diff(changed, "", reflect.ValueOf(given), reflect.ValueOf(s))
	}
	// The last segment of an id such as gid://shopify/Order/123 is the order's number.
	if orderID = Text(orderID); strings.Contains(orderID, "://") {
		orderID = orderID[strings.LastIndex(orderID, "/")+1:]
	}
	d.fill(&s, &l, orderID, now)
	s.Revision, s.CutCompany = carrier.CurrentRevision, false
	return s, changed
}

func addresses(s *carrier.Shipment) []*carrier.Address {
	if s.ReturnAddress == nil {
		return []*carrier.Address{&s.ShipFrom, &s.ShipTo}
	}
	return []*carrier.Address{&s.ShipFrom, &s.ShipTo, s.ReturnAddress}
}

// defaultReferences holds the order id. An id that is too long for one reference continues in the second.
func defaultReferences(orderID string) [2]string {
	if !limits.Fits(orderID, 2*limits.MaxReference) {
		return [2]string{}
	}
	runes := []rune(orderID)
	cut := min(len(runes), limits.MaxReference)
	return [2]string{Text(string(runes[:cut])), Text(string(runes[cut:]))}
}

// fill sets the defaults that must not change between attempts.
func (d Defaults) fill(s *carrier.Shipment, l *carrier.Limits, orderID string, now time.Time) {
	s.PayOnUse = s.Return && !d.ReturnsPrepaid
	s.References = cmp.Or(s.References, defaultReferences(orderID))
	if c := s.Customs; c != nil && c.InvoiceNo == "" && limits.Fits(orderID, l.Customs.InvoiceNo) {
		c.InvoiceNo = orderID
	}
	if l.NeedsLabelSize {
		s.LabelSize = cmp.Or(s.LabelSize, "4x6")
	}
	s.TimeZone = cmp.Or(d.TimeZone, geo.TimeZone(s.ShipFrom))
	if s.ShipDate == "" && l.Offers(carrier.FeatureShipDate) {
		s.ShipDate = d.Schedule.Next(timezone.In(now, s.TimeZone), s.ShipFrom.Country, l)
	}
}

func amount(v *carrier.Amount) *carrier.Amount {
	if v == nil {
		return nil
	}
	return &carrier.Amount{Cents: v.Cents, Currency: code(v.Currency)}
}

func billing(b carrier.Billing) *carrier.Billing {
	b.Payer, b.Account, b.Country = keyword(b.Payer), separators.Replace(code(b.Account)), geo.Country(Text(b.Country))
	b.PostalCode = postalCode(b.Country, b.PostalCode)
	if b.Payer == carrier.Sender && b.Account == "" {
		return nil
	}
	return &b
}

var filingPrefix = regexp.MustCompile(`(?i)^((no ?eei|aes) ?)+`)

func customs(c carrier.Customs) *carrier.Customs {
	c.Contents, c.Buyer = keyword(c.Contents), keyword(c.Buyer)
	c.DutiesPaidBy, c.Undeliverable = keyword(c.DutiesPaidBy), keyword(c.Undeliverable)
	c.Explanation, c.Signer, c.InvoiceNo = Text(c.Explanation), Text(c.Signer), Text(c.InvoiceNo)
	c.Currency = code(c.Currency)
	c.ExportFiling.ITN = filingPrefix.ReplaceAllString(code(c.ExportFiling.ITN), "")
	c.ExportFiling.Exemption = filingPrefix.ReplaceAllString(keyword(c.ExportFiling.Exemption), "")
	c.ExportFiling.B13A, c.ExportFiling.B13ANumber = keyword(c.ExportFiling.B13A), separators.Replace(code(c.ExportFiling.B13ANumber))
	c.Items, c.TaxIDs = slices.Clone(c.Items), slices.Clone(c.TaxIDs)
	for i := range c.Items {
		item, ids := &c.Items[i], &c.Items[i].ProductIDs
		item.Description, item.Origin = Text(item.Description), geo.Country(Text(item.Origin))
		item.HSCode = separators.Replace(Text(item.HSCode))
		ids.Merchant, ids.Manufacturer, ids.GTIN = Text(ids.Merchant), Text(ids.Manufacturer), Text(ids.GTIN)
	}
	for i, id := range c.TaxIDs {
		c.TaxIDs[i] = carrier.TaxID{
			Party: keyword(id.Party), Type: keyword(id.Type), Number: code(id.Number), Country: geo.Country(Text(id.Country)),
		}
	}
	return &c
}

// diff appends the JSON pointers of the strings that differ between two values of the same shape.
func diff(changed []string, at string, before, after reflect.Value) []string {
	switch before.Kind() {
	case reflect.String:
		if before.String() != after.String() {
			return append(changed, at)
		}
	case reflect.Pointer:
		if !before.IsNil() && !after.IsNil() {
			return diff(changed, at, before.Elem(), after.Elem())
		}
	case reflect.Slice, reflect.Array:
		for i := range before.Len() {
			changed = diff(changed, at+"/"+strconv.Itoa(i), before.Index(i), after.Index(i))
		}
	case reflect.Struct:
		for i := range before.NumField() {
			if old, now := before.Field(i), after.Field(i); old.Kind() == reflect.Slice || !old.Equal(now) {
				name, _, _ := strings.Cut(before.Type().Field(i).Tag.Get("json"), ",")
				changed = diff(changed, strings.TrimSuffix(at+"/"+name, "/"), old, now)
			}
		}
	default:
	}
	return changed
}
