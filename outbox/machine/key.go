package machine

import "waybill/carrier"

// CarrierKey returns the idempotency key that a carrier gets for a caller's key. It includes the caller, so that equal
// keys of two callers are two purchases. Later generations leave the caller's position empty, so they cannot equal any
// caller's key of another generation.
func CarrierKey(caller, key string, generation int) string {
	return carrier.FormatKey(caller+":"+key, generation)
}
