package carrier

import "time"

// maxDeliveryDays is longer than any service takes. A larger number is not an estimate.
const maxDeliveryDays = 365

// Delivery is a carrier's estimate of when a parcel arrives. A carrier may give either field, both or neither.
type Delivery struct {
	// Days is the time in transit, or 0.
	Days int

	// Date is the date of delivery as YYYY-MM-DD, or empty.
	Date string
}

// NewDelivery returns an estimate from a carrier's number of days and its date or timestamp. It drops a value that
// is unreadable or implausible, because an estimate must never keep a label from being stored.
func NewDelivery(days int, date string) Delivery {
	var d Delivery
	if days > 0 && days <= maxDeliveryDays {
		d.Days = days
	}
	for _, layout := range []string{time.DateOnly, "20060102"} {
		if day, err := time.Parse(layout, date[:min(len(date), len(layout))]); err == nil && day.Year() >= 2000 {
			d.Date = day.Format(time.DateOnly)
		}
	}
	return d
}
