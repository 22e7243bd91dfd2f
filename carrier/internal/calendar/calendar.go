// Package calendar finds the days on which a carrier collects parcels.
package calendar

import (
	"slices"
	"time"

	"github.com/rickar/cal/v2"
	"github.com/rickar/cal/v2/us"

	"waybill/carrier"
	"waybill/internal/timezone"
)

// MaxDaysAhead is the latest ship date that all carriers accept, in days from today.
const MaxDaysAhead = 7

// Schedule is an account's collection schedule. The zero value is the carrier's usual one.
type Schedule struct {
	// Days are the weekdays with a collection. The default is Monday to Friday, and Saturday for the post.
	Days []time.Weekday

	// Cutoff is the time of day from which orders miss that day's collection; 0 means midnight.
	Cutoff time.Duration

	// Closed lists further dates without a collection, as YYYY-MM-DD.
	Closed []string
}

var (
	courierHolidays = []*cal.Holiday{us.NewYear, us.MemorialDay, us.IndependenceDay, us.LaborDay, us.ThanksgivingDay, us.ChristmasDay}
	postalHolidays  = append([]*cal.Holiday{us.MlkDay, us.PresidentsDay, us.Juneteenth, us.ColumbusDay, us.VeteransDay}, courierHolidays...)
)

// Next returns the first collection day at least l.LeadDays after now, which must be in the
// warehouse's time zone. If that is too far ahead for carriers, it returns the last day they accept.
func (s Schedule) Next(now time.Time, country string, l *carrier.Limits) string {
	ahead := l.LeadDays
	if clock := time.Duration(now.Hour()*60+now.Minute()) * time.Minute; s.Cutoff > 0 && clock >= s.Cutoff {
		ahead++
	}
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	for ahead < MaxDaysAhead && !s.collects(today.AddDate(0, 0, ahead), country, l.Network) {
		ahead++
	}
	return today.AddDate(0, 0, ahead).Format(time.DateOnly)
}

func (s Schedule) collects(day time.Time, country string, network carrier.Network) bool {
	weekday := day.Weekday()
	open := weekday != time.Sunday && (weekday != time.Saturday || network == carrier.Postal)
	if len(s.Days) > 0 {
		open = slices.Contains(s.Days, weekday)
	}
	return open && !slices.Contains(s.Closed, day.Format(time.DateOnly)) && (country != "US" || !isUSHoliday(day, network))
}

// isUSHoliday moves a Sunday holiday to Monday. Carriers work on the Friday before a Saturday holiday.
func isUSHoliday(day time.Time, network carrier.Network) bool {
	holidays := courierHolidays
	if network == carrier.Postal {
		holidays = postalHolidays
	}
	return slices.ContainsFunc(holidays, func(h *cal.Holiday) bool {
		if h.Month != day.Month() {
			return false
		}
		actual, observed := h.Calc(day.Year())
		return actual.Day() == day.Day() || observed.After(actual) && observed.Day() == day.Day()
	})
}

// Upcoming returns the ship date unless it has passed. It then returns "", so that the carrier assumes today.
// The worker has already moved the date of a purchase, but midnight can pass before the request is sent.
// Keyed carriers must not use it: it changes the request.
func Upcoming(s carrier.Shipment) string {
	if s.ShipDate < timezone.In(time.Now(), s.TimeZone).Format(time.DateOnly) { //nolint:forbidigo // Carriers use the real calendar.
		return ""
	}
	return s.ShipDate
}
