package fedex

import "waybill/carrier"

// LabelID returns the id of the shipment's label, which is its tracking number.
func (*Adapter) LabelID(_ carrier.Shipment, trackingNo string) string { return trackingNo }
