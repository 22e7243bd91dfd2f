package sheet

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"

	"waybill/carrier/invoice"
)

var (
	timeOfDay   = regexp.MustCompile(`(?i)(T|,? +)\d{1,2}:\d\d(:\d\d([.,]\d+)?)?( ?[AP]M)?( ?(Z|UTC|GMT|[A-Z]{2,3}T|[+-]\d\d:?\d\d))?$`)
	numericDate = regexp.MustCompile(`^(\d{1,2})([-/.]) ?(\d{1,2})[-/.] ?(\d\d|\d{4})$`)
	// serialDate is a spreadsheet's day number for the years 2009 to 2064.
	serialDate = regexp.MustCompile(`^[45]\d{4}([.,]\d+)?$`)

	dateWords = strings.NewReplacer("-", " ", "/", " ", ".", " ", ",", " ",
		"mär", "mar", "mrz", "mar", "mai", "may", "okt", "oct", "dez", "dec")
	monthName = regexp.MustCompile(`\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*`)
)

// serialEpoch is the spreadsheet day number of 1970-01-01.
const serialEpoch = 25569

// readings are the days that a cell means in each date order; 0 if it is invalid in that order.
type readings struct{ dayFirst, monthFirst invoice.Date }

func parseDay(cell string) readings {
	day, err := invoice.ParseDateAs(cell, time.DateOnly, "20060102", time.RFC3339)
	if err == nil {
		return readings{day, day}
	}
	cell = timeOfDay.ReplaceAllString(strings.Join(strings.Fields(cell), " "), "")
	if m := numericDate.FindStringSubmatch(cell); m != nil {
		var r readings
		text := m[1] + " " + m[3] + " " + m[4]
		r.dayFirst, _ = invoice.ParseDateAs(text, "2 1 2006", "2 1 06")
		r.monthFirst, _ = invoice.ParseDateAs(text, "1 2 2006", "1 2 06")
		if m[2] == "." && r.dayFirst != 0 {
			r.monthFirst = 0 // Dates with full stops put the day first.
		}
		return r
	}
	if serialDate.MatchString(cell) {
		n, _ := strconv.ParseInt(cell[:5], 10, 32)
		day = invoice.Date(n) - serialEpoch
		return readings{day, day}
	}
	cell = monthName.ReplaceAllString(dateWords.Replace(strings.ToLower(strings.TrimSuffix(cell, ".0"))), "$1")
	day, _ = invoice.ParseDateAs(strings.Join(strings.Fields(cell), " "),
		"2006 1 2", "20060102", "2 Jan 2006", "2 Jan 06", "Jan 2 2006", "Jan 2 06", "2006 Jan 2", "Monday Jan 2 2006", "Monday 2 Jan 2006")
	return readings{day, day}
}

// dayOrder decides whether a file's dates put the day or the month first.
type dayOrder struct {
	// order is the decision, or empty. usual is the carrier's own order, if known.
	order, usual string

	dayFirst, monthFirst orderEvidence
	ambiguous            bool
	parsed               map[string]readings
}

type orderEvidence struct {
	// proved: some date is valid only in this order.
	proved bool
	// unlikely: in this order some parcel is invoiced before it ships, or long after.
	unlikely bool
}

const (
	usualBillingDays = 60
	maxParsed        = 4096
)

func (e *orderEvidence) compare(invoiced, shipped invoice.Date) {
	if invoiced != 0 && shipped != 0 && (shipped > invoiced+2 || invoiced-shipped > usualBillingDays) {
		e.unlikely = true
	}
}

// parse caches parseDay, because a file repeats few dates.
func (o *dayOrder) parse(cell string) readings {
	r, ok := o.parsed[cell]
	if !ok && len(cell) <= maxID {
		if o.parsed == nil || len(o.parsed) == maxParsed {
			o.parsed = make(map[string]readings)
		}
		r = parseDay(cell)
		o.parsed[strings.Clone(cell)] = r
	}
	return r
}

func (o *dayOrder) learn(row *Row, columns []Col) {
	var invoiced readings
	for i, c := range columns {
		r := o.parse(strings.TrimSpace(row.raw(c)))
		switch {
		case r.dayFirst == r.monthFirst:
		case r.monthFirst == 0:
			o.dayFirst.proved = true
		case r.dayFirst == 0:
			o.monthFirst.proved = true
		default:
			o.ambiguous = true
		}
		if i == 0 {
			invoiced = r
		}
		o.dayFirst.compare(invoiced.dayFirst, r.dayFirst)
		o.monthFirst.compare(invoiced.monthFirst, r.monthFirst)
	}
}

// decide applies the strongest evidence, and notes a decision that is not certain.
func (o *dayOrder) decide(t *Table, delimiter byte) {
	if o.dayFirst.proved || o.monthFirst.proved {
		o.order = either(o.dayFirst.proved, o.monthFirst.proved)
		return
	}
	if o.order = t.DateOrder; o.order != "" || !o.ambiguous {
		return
	}
	// Locales that separate cells with semicolons put the day first.
	o.order = cmp.Or(either(o.monthFirst.unlikely, o.dayFirst.unlikely),
		either(delimiter == ';' || o.usual == DayFirst, o.usual == MonthFirst))
	if o.order != "" {
		t.note("ambiguous dates were read %s; set the date order if that is wrong", o.order)
	}
}

// either returns the order that is indicated, or "" for both or neither.
func either(dayFirst, monthFirst bool) string {
	switch {
	case dayFirst == monthFirst:
		return ""
	case dayFirst:
		return DayFirst
	}
	return MonthFirst
}

// day returns the date in a cell, or why there is none.
func (o *dayOrder) day(cell string) (invoice.Date, string) {
	r := o.parse(cell)
	switch {
	case r == readings{}:
		return 0, "is not a date: write it as YYYY-MM-DD, such as 2026-03-16"
	case r.dayFirst == r.monthFirst:
		return r.dayFirst, ""
	case o.dayFirst.proved && o.monthFirst.proved:
		return 0, "cannot be read, because the file mixes day-first and month-first dates: download it again"
	case r.dayFirst == 0, r.monthFirst == 0:
		return r.dayFirst + r.monthFirst, ""
	case o.order == DayFirst:
		return r.dayFirst, ""
	case o.order == MonthFirst:
		return r.monthFirst, ""
	}
	return 0, "is ambiguous: set the date order to day-first or month-first"
}
