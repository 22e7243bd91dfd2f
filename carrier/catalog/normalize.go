package catalog

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/normalize"
	"waybill/internal/suggest"
	"waybill/internal/timezone"
)

// Normalize prepares a shipment for the named account: it cleans up the text, fills in the ship date
// and other defaults, and checks the result. It returns the shipment to store, the JSON pointers of
// the fields that it changed, and every problem that remains. The order id is the default reference.
// The shipment's service may be given by its name.
func (c *Catalog) Normalize(name string, s carrier.Shipment, orderID string, now time.Time) (carrier.Shipment, []string, []carrier.FieldError) {
	account, ok := c.carriers[name]
	if !ok {
		return s, nil, []carrier.FieldError{{Pointer: "/carrier", Detail: c.NotAnAccount(name)}}
	}
	s.Service = c.ServiceCode(name, s.Service)
	clean, changed := account.defaults.Shipment(account.carrier, s, orderID, now)
	problems := limits.Problems(account.carrier.Check(clean))
	// A carrier may have a rule for names that the rest of a divided company breaks.
	if !s.CutCompany && slices.ContainsFunc(problems, func(p carrier.FieldError) bool { return strings.HasSuffix(p.Pointer, "/name") }) {
		s.CutCompany = true
		return c.Normalize(name, s, orderID, now)
	}
	if s.LookupOnly {
		problems = limits.WithoutRecent(problems)
	}
	for i, p := range problems {
		if p.Rule == limits.TooLong && slices.Contains(changed, p.Pointer) && clean.Format == carrier.ZPL && account.carrier.Limits(clean).ASCIIInZPL {
			problems[i].Detail += ". This ZPL label needs ASCII, in which a letter such as ß becomes two"
		}
	}
	if clean.DryIce != 0 {
		if declared := limits.DeclaredDryIce(c.Company(name, clean.Service), clean); declared != clean.DryIce {
			clean.DryIce, changed = declared, append(changed, "/dry_ice")
		}
	}
	if s.ShipDate != "" {
		today := timezone.In(now, clean.TimeZone)
		first, last := today.Format(time.DateOnly), today.AddDate(0, 0, calendar.MaxDaysAhead).Format(time.DateOnly)
		_, err := time.Parse(time.DateOnly, s.ShipDate)
		problems.Unless(limits.Malformed, err == nil && first <= s.ShipDate && s.ShipDate <= last, "/ship_date", "must be a date from "+first+" to "+last+", without a time")
	}
	return clean, changed, problems
}

// Calendar returns the named account's collection schedule, or nil if there is no such account.
func (c *Catalog) Calendar(name string) carrier.Calendar {
	if account, ok := c.carriers[name]; ok {
		return &account
	}
	return nil
}

// NextShipDate implements [carrier.Calendar].
func (l listed) NextShipDate(s carrier.Shipment, now time.Time) string {
	return l.defaults.Schedule.Next(timezone.In(now, s.TimeZone), s.ShipFrom.Country, new(l.carrier.Limits(s)))
}

// NotAnAccount returns the text of the field error for a name that no account has.
func (c *Catalog) NotAnAccount(name string) string {
	if len(c.carriers) == 0 {
		return "must be an account, but none is configured for this caller"
	}
	detail := "must be one of " + strings.Join(c.Names(), ", ")
	if name == "" && c.DefaultCarrier == "" {
		return "is required, and " + detail
	}
	if hint := suggest.Hint(name, c.Names()); hint != "" {
		return detail + "." + hint
	}
	return detail
}

// defaults are the settings of an account that apply when an order is accepted.
type defaults struct {
	FallbackPhone  string   `yaml:"fallback_phone"`
	FallbackEmail  string   `yaml:"fallback_email"`
	TimeZone       string   `yaml:"time_zone"`
	CollectionDays []string `yaml:"collection_days"`
	Cutoff         string   `yaml:"cutoff"`
	ClosedDates    []string `yaml:"closed_dates"`
	ReturnsPrepaid bool     `yaml:"returns_prepaid"`
}

func (d defaults) parse() (normalize.Defaults, error) {
	var c checklist
	_, err := time.LoadLocation(d.TimeZone)
	c.require(err == nil && d.TimeZone != "Local", "time_zone: %q is not an IANA time zone such as America/Los_Angeles", d.TimeZone)
	phoneOK, emailOK := limits.AcceptsContact(
		carrier.AddressLimits{DigitsOnly: true, Email: 50, NeedsEmail: d.FallbackEmail != ""},
		carrier.Address{Phone: d.FallbackPhone, Email: d.FallbackEmail})
	c.require(phoneOK, "fallback_phone: %q is not a phone number such as +1 775 555 0100", d.FallbackPhone)
	c.require(emailOK, "fallback_email: %q is not an email address of at most 50 characters", d.FallbackEmail)

	cutoff, err := time.Parse("15:04", cmp.Or(d.Cutoff, "00:00"))
	c.require(err == nil, "cutoff: %q is not a time such as 16:30", d.Cutoff)
	schedule := calendar.Schedule{Closed: d.ClosedDates, Cutoff: time.Duration(cutoff.Hour()*60+cutoff.Minute()) * time.Minute}
	for _, date := range d.ClosedDates {
		_, err := time.Parse(time.DateOnly, date)
		c.require(err == nil, "closed_dates: %q is not a date such as 2027-12-24", date)
	}
	for _, name := range d.CollectionDays {
		day, ok := weekday(name)
		c.require(ok, "collection_days: %q is not a weekday such as mon", name)
		schedule.Days = append(schedule.Days, day)
	}
	return normalize.Defaults{
		Phone: d.FallbackPhone, Email: d.FallbackEmail, TimeZone: d.TimeZone, Schedule: schedule, ReturnsPrepaid: d.ReturnsPrepaid,
	}, errors.Join(c.errs...)
}

func weekday(name string) (time.Weekday, bool) {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if strings.EqualFold(name, day.String()) || strings.EqualFold(name, day.String()[:3]) {
			return day, true
		}
	}
	return 0, false
}
