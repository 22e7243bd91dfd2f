package carrierhttp

import "waybill/carrier"

// VoidUnknown is the result of a void that nobody knows the end of.
func VoidUnknown(code, message string) carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidUnknown, Code: code, Message: carrier.Sanitise(message)}
}

// VoidUnanswered is the result of a void whose answer, of this code, proves nothing.
func VoidUnanswered(code string) carrier.VoidResult {
	return VoidUnknown(carrier.Sanitise(code), "the carrier does not say what became of the label")
}

// VoidRefused is the result of a void that the carrier refuses, with this code.
func VoidRefused(code string) carrier.VoidResult {
	return carrier.VoidResult{
		State: carrier.VoidRefused, Code: carrier.Sanitise(code), Message: "the carrier refused to void the label",
	}
}

// VoidAccountFault is the result of a void that the carrier refused because of the account. It stays open.
func VoidAccountFault(code string, fault carrier.AccountFault) carrier.VoidResult {
	result := VoidUnknown(carrier.Sanitise(code), "the carrier refused the account")
	result.AccountFault = fault
	return result
}

// VoidNotOffered refuses every void, for a carrier that is configured without.
func VoidNotOffered() carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidRefused, Code: "not_offered", Message: "this carrier voids no labels"}
}

// VoidOfNoLabel refuses what cannot be a label of the carrier, before it is put into an address. The
// noun, with its article, is what the carrier knows labels by.
func VoidOfNoLabel(noun string) carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidRefused, Code: "not_a_label_id", Message: "not " + noun + " of this carrier"}
}

// VoidOfTestLabel is the result of a void that a sandbox cannot perform, because it has not kept the label. A test label
// costs nothing, so nobody needs to follow it up.
func VoidOfTestLabel() carrier.VoidResult {
	return carrier.VoidResult{State: carrier.Voided, Code: "test_label", Message: "the sandbox cannot void its labels, and this one cost nothing"}
}
