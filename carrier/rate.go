package carrier

import (
	"context"
	"errors"
)

// Rater is a carrier that can quote prices.
type Rater interface {
	Carrier

	// Rates returns the account's prices for the shipment, cheapest first, in the account's currency.
	// An empty Shipment.Service asks for all services. It buys nothing and is safe to repeat.
	// The error is [ErrNoRates] if the account cannot quote, and may wrap an [*AccountError]. If a quote for all
	// services takes several requests and only some fail, Rates returns the rates that it has. See [Shipment.ReportPartialQuote].
	Rates(ctx context.Context, s Shipment) ([]Rate, error)
}

// Rate is a quote for one service, including the shipment's options.
type Rate struct {
	Service string

	// Cost excludes tax, like [Label.Cost].
	Cost Money

	// NoContractPrice is as in [Label].
	NoContractPrice bool

	// DeliveryDays is the estimated transit time in days, or 0 if the carrier gave none.
	DeliveryDays int

	// DeliveryDate is the estimated date of delivery as YYYY-MM-DD, or empty.
	DeliveryDate string
}

// ErrNoRates is returned by [Rater.Rates] if the account cannot quote.
var ErrNoRates = errors.New("the carrier account cannot quote rates")
