package core

import "waybill/simulator/internal/ledger"

// USPSEvents gives USPS's code and text for each kind of event. The aggregators' dialects relay them too.
var USPSEvents = map[ledger.EventKind]struct{ Code, Text string }{
	ledger.EventLabelCreated:      {"GX", "Shipping Label Created, USPS Awaiting Item"},
	ledger.EventAcceptancePending: {"TM", "Shipment Received, Package Acceptance Pending"},
	ledger.EventInTransit:         {"03", "USPS in possession of item"},
	ledger.EventOutForDelivery:    {"OF", "Out for Delivery"},
	ledger.EventDeliveryFailed:    {"55", "Notice Left (No Secure Location Available)"},
	ledger.EventDelivered:         {"01", "Delivered, Left with Individual"},
	ledger.EventException:         {"57", "Delivery Exception, Local Weather Delay"},
	ledger.EventReturned:          {"09", "Return to Sender"},
}
