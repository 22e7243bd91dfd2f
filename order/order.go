// Package order owns the operations on orders, their labels and the accounts that buy them, for every interface.
//
// [Service.Submit] stores one order. [DecodeBatch] and [Service.SubmitBatch] store many. Both can instead check them.
// [Service.ShopOrder] reads a shop's whole order, and [Service.SetStop] stops it.
// [Service.DecodeQuote] and [Service.Quote] price a shipment. [Service.Stored] reads an order back.
// [DecodePatch] and [DecodeHold] read changes to a label. Bodies are JSON, and errors meant for the caller are of type [*problem.Error].
//
// The transport authenticates, limits rates and body sizes, and waits for results.
package order

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/carrier/catalog"
	"waybill/outbox"
)

// Limits that transports also apply.
const (
	MaxBody        = 64 << 10 // bytes; ten times the largest realistic order
	MaxBatchBody   = 4 << 20  // bytes
	MaxBatchOrders = 500
	MaxName        = 64         // characters of an order id, shop, carrier or service
	MaxCostCents   = 100_000_00 // a higher amount is a typing error
)

// Service is safe for concurrent use. Orders and quotes need every field. A command that has no carriers.yaml sets
// only Outbox, which is enough for accounts and erasure.
type Service struct {
	Outbox   *outbox.Outbox
	Carriers *catalog.Catalog
	Logger   *zap.Logger
	Now      func() time.Time

	// AcceptSeconds observes the time to commit an order or find its existing intent.
	AcceptSeconds prometheus.Observer
}

// Request is one order as it was received.
type Request struct {
	CallerID  string
	RequestID string
	Key       string // as returned by ParseKey
	Body      []byte // at most MaxBody bytes

	// Awaited is true if the caller waits for the result of this single order. Its default priority is then high.
	Awaited bool
}
