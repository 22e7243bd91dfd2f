package carrier

// Mismatch returns the first of "service", "weight_g" and "ship_to" in which a label differs from a shipment, or "".
// It ignores fields that the label leaves empty. The worker never adopts a label from a lookup or a search if it differs.
func Mismatch(l Label, s Shipment) string {
	switch {
	case l.Service != "" && l.Service != s.Service:
		return "service"
	case l.WeightG != 0 && max(l.WeightG-s.WeightG, s.WeightG-l.WeightG) > l.WeightStepG:
		return "weight_g"
	case OtherRecipient(l, s):
		return "ship_to"
	}
	return ""
}
