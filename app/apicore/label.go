package apicore

import (
	"waybill/order"
	"waybill/outbox/query"
)

// LabelBody returns a label in its current state, as the given caller may see it. Metadata may be personal data, so an
// operator does not get that of another caller.
func (c *Core) LabelBody(callerID string, l query.Label) []byte {
	l.ServiceName = c.Carriers.ServiceName(l.Carrier, l.Service)
	numbers := l.Pieces.Numbers()
	if numbers == nil {
		numbers = []string{l.TrackingNo}
	}
	for _, number := range numbers {
		l.TrackingURLs += order.TrackingURL(c.Carriers, l.Carrier, l.Service, number) + "\n"
	}
	if l.CallerID != callerID {
		l.Metadata = ""
	}
	return l.EncodeCurrent()
}
