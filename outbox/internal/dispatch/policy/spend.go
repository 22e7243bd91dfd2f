package policy

import (
	"cmp"
	"maps"
	"slices"
)

const (
	// maxServices bounds the number of estimates per account.
	maxServices = 200

	// unpricedShare is the part of the limit that a call in doubt counts for if no price was ever seen.
	unpricedShare = 10
)

// reservation prices a purchase at its quote or its service's estimate. Without either it reserves the
// whole limit, so that nothing else starts until its price is known.
func (a *Account) reservation(w Work) *Reservation {
	estimate, known := a.Prices[w.Service]
	if price := cmp.Or(w.Quote, estimate); price > 0 {
		return &Reservation{InFlight: price, InDoubt: price}
	}
	highest := slices.Max(slices.AppendSeq([]int64{0}, maps.Values(a.Prices)))
	guess := cmp.Or(highest, a.SpendLimit/unpricedShare)
	if known { // The service's labels have had no price so far, and may never have one.
		return &Reservation{InFlight: guess, InDoubt: highest}
	}
	return &Reservation{InFlight: a.SpendLimit, InDoubt: guess}
}

// Priced reports whether a purchase of the service needs no quote to be reserved for.
func (a *Account) Priced(service string) bool {
	_, known := a.Prices[service]
	return known || a.SpendLimit == 0
}

// LearnPrice updates a service's estimate from a sale or a quote. The estimate follows a higher price
// at once and a lower one slowly. A label without a price is reported as 0.
func (a *Account) LearnPrice(service string, cents int64) {
	estimate, known := a.Prices[service]
	if a.SpendLimit == 0 || known && cents == 0 {
		return
	}
	if a.Prices == nil || !known && len(a.Prices) >= maxServices {
		a.Prices = map[string]int64{}
	}
	a.Prices[service] = max(cents, estimate-(estimate-cents)/20)
}
