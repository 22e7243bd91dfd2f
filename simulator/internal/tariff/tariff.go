// Package tariff is the price list for both quotes and charges.
package tariff

import (
	"cmp"
	"time"

	"waybill/simulator/internal/wire"
)

// A tier has a base price for the first kilogram, and a price for each further kilogram or part of one.
type tier struct {
	baseCents, perKgCents int64
	transitDays           int
}

var (
	economy   = tier{450, 40, 6}
	ground    = tier{600, 45, 4}
	express   = tier{1500, 90, 2}
	overnight = tier{2900, 150, 1}
)

// tiers lists the services that are not priced as ground.
var tiers = map[string]tier{
	"express": express, "overnight": overnight, // reference protocol
	"PRIORITY_MAIL": express, "PRIORITY_MAIL_EXPRESS": overnight, // USPS
	"02": express, "01": overnight, // UPS
	"Priority": express, "Express": overnight, "NextDayAir": overnight, // EasyPost

	"SMART_POST": economy, "92": economy, "MediaMail": economy, "LibraryMail": economy,

	// FedEx
	"FEDEX_2_DAY": express, "FEDEX_EXPRESS_SAVER": express, "STANDARD_OVERNIGHT": overnight, "PRIORITY_OVERNIGHT": overnight,
	// ShipEngine
	"usps_priority_mail": express, "usps_priority_mail_express": overnight, "ups_next_day_air": overnight,
	// Easyship
	"01563646-58c1-4607-8fe0-cae3e33c0002": express, "01563646-58c1-4607-8fe0-cae3e33c0003": overnight,
}

// Price returns the price of a label in cents.
func Price(service string, weightG int64) int64 {
	t := cmp.Or(tiers[service], ground)
	kilograms := (weightG + 999) / 1000
	return t.baseCents + (kilograms-1)*t.perKgCents
}

// Total returns the price of a shipment, which is the sum of its parcels' prices.
func Total(service string, weightsG []int64) (cents int64) {
	for _, weight := range weightsG {
		cents += Price(service, weight)
	}
	return cents
}

// TransitDays returns the service's delivery time.
func TransitDays(service string) int { return cmp.Or(tiers[service], ground).transitDays }

// Quotes prices a shipment with each service, and formats each price with write.
func Quotes(services []string, weightsG []int64, write func(service string, cents int64) wire.Object) []wire.Object {
	var rates []wire.Object
	for _, service := range services {
		rates = append(rates, write(service, Total(service, weightsG)))
	}
	return rates
}

// Arrival returns the estimated time of delivery of a parcel that is sent at the given time.
func Arrival(service string, sent time.Time) time.Time {
	return sent.UTC().AddDate(0, 0, TransitDays(service))
}
