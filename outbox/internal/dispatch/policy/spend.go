package policy

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxPriceClasses bounds the number of estimates per account.
	maxPriceClasses = 300

	// unpricedFactor is how many times the highest known price a purchase of unknown price reserves.
	unpricedFactor = 20

	// UnpricedShare is the part of the limit that a call in doubt or an unpriced label counts for if no price was ever seen.
	UnpricedShare = 10
)

// reservation prices a purchase at its quote or its estimate. Without either it reserves far more than
// any known price or, if there is none, the whole limit.
func (a *Account) reservation(w Work) *Reservation {
	estimate, known := a.Prices[w.PriceClass]
	if price := cmp.Or(w.Quote, estimate); price > 0 {
		return &Reservation{InFlight: price, InDoubt: price}
	}
	highest := a.highestPrice()
	guess := cmp.Or(highest, a.SpendLimit/UnpricedShare)
	if known { // Such labels have had no price so far, and may never have one.
		return &Reservation{InFlight: guess, InDoubt: guess}
	}
	return &Reservation{InFlight: min(a.SpendLimit, cmp.Or(unpricedFactor*highest, a.SpendLimit)), InDoubt: guess}
}

func (a *Account) highestPrice() int64 {
	return slices.Max(slices.AppendSeq([]int64{0}, maps.Values(a.Prices)))
}

// Priced reports whether a purchase of the price class needs no quote to be reserved for.
func (a *Account) Priced(class string) bool {
	estimate, known := a.Prices[class]
	return a.SpendLimit == 0 || estimate > 0 || known && a.highestPrice() > 0
}

// LearnPrice updates a price class's estimate from a sale or a quote. The estimate follows a higher price
// at once and a lower one slowly. A label without a price is reported as 0.
func (a *Account) LearnPrice(class string, cents int64, now time.Time) {
	if a.SpendLimit == 0 {
		return
	}
	a.PricedAt = now
	estimate, known := a.Prices[class]
	if known && cents == 0 {
		return
	}
	if a.Prices == nil || !known && len(a.Prices) >= maxPriceClasses {
		a.Prices = map[string]int64{}
	}
	a.Prices[class] = max(cents, estimate-(estimate-cents)/20)
}
