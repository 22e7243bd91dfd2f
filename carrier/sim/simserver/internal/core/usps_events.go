package core

import "waybill/carrier"

// USPSEvents gives USPS's code and text for each kind of event. The aggregators' dialects relay them too.
var USPSEvents = map[carrier.EventKind]struct{ Code, Text string }{
	carrier.EventLabelCreated:      {"GX", "Shipping Label Created, USPS Awaiting Item"},
	carrier.EventAcceptancePending: {"TM", "Shipment Received, Package Acceptance Pending"},
	carrier.EventInTransit:         {"03", "USPS in possession of item"},
	carrier.EventOutForDelivery:    {"OF", "Out for Delivery"},
	carrier.EventDeliveryFailed:    {"55", "Notice Left (No Secure Location Available)"},
	carrier.EventDelivered:         {"01", "Delivered, Left with Individual"},
	carrier.EventException:         {"57", "Delivery Exception, Local Weather Delay"},
	carrier.EventReturned:          {"09", "Return to Sender"},
}
