package usps

import "waybill/carrier"

// LabelID returns the id of the shipment's label. It is the tracking number, with a prefix if the label is
// international.
func (*Adapter) LabelID(s carrier.Shipment, trackingNo string) string { return labelID(s, trackingNo) }
