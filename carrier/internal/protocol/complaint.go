package protocol

import (
	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

// complaint is the protocol's error body.
type complaint struct {
	Outcome carrierhttp.Lenient[string] `json:"outcome"`
	Code    string                      `json:"code"`
	Message string                      `json:"message"`

	// These fields belong to a label, not to an error.
	LabelID    any `json:"label_id"`
	TrackingNo any `json:"tracking_no"`
}

func (c complaint) namesLabel() bool {
	return c.LabelID != nil && c.LabelID != "" || c.TrackingNo != nil && c.TrackingNo != ""
}

// safeCode redacts a code that is not an identifier, because a careless connector may put an exception's text there.
func (c complaint) safeCode(s carrier.Shipment) string {
	if connector.IDPattern.MatchString(c.Code) {
		return c.Code
	}
	return carrierhttp.Redact(c.Code, s)
}

// readComplaint returns the zero complaint for anything that is not one.
func readComplaint(a carrierhttp.Answer) complaint {
	var c complaint
	if !a.Decode(&c) {
		return complaint{}
	}
	return c
}
