package easyship

import (
	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

// addressLimits: the lengths of lines, postal codes and phone numbers are from Easyship's error
// messages. A recording has a name of 36 characters; the limit of 50 is inferred.
var addressLimits = carrier.AddressLimits{
	Name: 50, Company: 50, Street: 35, City: 35, State: 35, PostalCode: 20, Phone: 20, Email: 80,
	StateIn: limits.NorthAmerica, NeedsPhone: true, NeedsEmail: true,
}

var features = []carrier.Feature{
	carrier.FeatureResidential, carrier.FeatureInsurance,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(carrier.Shipment) carrier.Limits {
	return carrier.Limits{
		Currency:        a.cfg.Currency,
		Services:        a.services(),
		MaxWeight:       limits.AnyWeight,
		MaxSide:         limits.AnySide,
		MaxReference:    limits.MaxAnyReference, // References are not sent.
		NeedsDimensions: true,
		Address:         addressLimits,
		Features:        features,
		Formats:         limits.AllFormats,
		LabelSizes:      []string{"4x6", "a4"},
	}
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError { return limits.Check(a.Limits(s), s) }
