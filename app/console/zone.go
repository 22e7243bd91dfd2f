package console

import (
	"regexp"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile/books"
)

// zoneCookie is set by console.js to the browser's IANA time zone.
const zoneCookie = "waybill_zone"

var zoneName = regexp.MustCompile(`^[A-Za-z0-9_+/-]{1,64}$`)

// loadZone returns UTC if the name is empty or unknown.
func loadZone(name string) *time.Location {
	if !zoneName.MatchString(name) || name == "Local" {
		return time.UTC
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return time.UTC
	}
	return zone
}

// today is the user's day. Every page names the zone.
func (r *request) today() invoice.Date { return invoice.DateOf(r.now, r.now.Location()) }

// lastMonth is the latest month that has ended for the user.
func (r *request) lastMonth() books.Month { return monthBefore(r.today()) }

func monthBefore(day invoice.Date) books.Month {
	return books.MonthOf(books.MonthOf(day).FirstDay() - 1)
}

// dated passes the user's day to a shared template, together with the template's subject.
type dated struct {
	Today invoice.Date
	Item  any
}

// DaysUntil is negative for a day in the past.
func (d dated) DaysUntil(day invoice.Date) int { return int(day - d.Today) }
