package intent

import (
	"cmp"
	"encoding/json/v2"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/query"
)

// Key identifies an idempotency key. Each caller has its own keys.
type Key struct{ Caller, Name string }

// Order is what an intent asks of its current account.
type Order struct {
	Parcel    query.Parcel
	Reference string
	CreatedAt time.Time
	Class     policy.Class

	// Carrier is the account's id. CarrierName is its current name, if that differs from the id.
	Carrier, CarrierName string

	// Request is the shipment as it was stored, in the given Format. A claim decodes it into Shipment.
	Request  []byte
	Format   carrier.RequestFormat
	Shipment carrier.Shipment

	// Generation selects the carrier key; see [Order.CarrierKey].
	Generation int

	// RemoteID names the shipment that a two-step carrier has prepared, or is empty.
	RemoteID string

	// Choices is nil for an order without alternatives.
	Choices *failover.Choices

	// RequestID and TraceParent identify the HTTP request that submitted the order.
	RequestID, TraceParent string
}

// CarrierKey returns the idempotency key that the carrier gets for the order, which its caller has sent under k.
func (o *Order) CarrierKey(k Key) string {
	return query.InstallationOf(o.Reference).PurchaseKey(k.Caller, k.Name, o.Generation)
}

// decode sets Shipment. It fails if the order, or any of its choices, has a field, format or revision of a later release,
// because a worker must never buy an order that it understands only in part.
func (o *Order) decode() error {
	if o.Format > carrier.CurrentRequestFormat {
		return fmt.Errorf("request format %d is unknown", o.Format)
	}
	for _, c := range o.Choices.All() {
		if err := decodeShipment([]byte(c.Request), new(carrier.Shipment)); err != nil {
			return err
		}
	}
	return decodeShipment(o.Request, &o.Shipment)
}

func decodeShipment(request []byte, s *carrier.Shipment) error {
	err := json.Unmarshal(request, s, json.RejectUnknownMembers(true))
	if err == nil && s.Revision > carrier.CurrentRevision {
		return fmt.Errorf("shipment revision %d is unknown", s.Revision)
	}
	return err
}

// WithDefaults returns a copy of a label in which the order supplies any service and format that the carrier
// left out. The copy also has a warning if a form is unknown. The original is not changed,
// because an adapter may keep or share it.
func (o *Order) WithDefaults(sold *carrier.Label) *carrier.Label {
	label := *sold
	label.Service = cmp.Or(label.Service, o.Shipment.Service)
	label.Document.Format = cmp.Or(label.Document.Format, o.Shipment.Format)
	if slices.ContainsFunc(label.Forms, func(f carrier.Form) bool { return !f.Known() }) {
		label.Warning = cmp.Or(label.Warning, carrier.WarningUnknownDocument)
	}
	return &label
}
