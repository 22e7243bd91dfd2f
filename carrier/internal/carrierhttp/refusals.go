package carrierhttp

import "waybill/carrier"

// Refusals lists the responses that prove that a call bought nothing, by status and error code.
type Refusals map[int]map[string]carrier.Outcome

// Wildcards for the error code in [Refusals].
const (
	AnyBody = ""  // the status alone is proof
	AnyCode = "*" // needs the carrier's error body, because gateways send this status too
)

// Classify returns [carrier.Unknown] for an unlisted response. The code is empty if the body has none.
func (r Refusals) Classify(status int, code string) carrier.Outcome {
	for _, key := range []string{code, AnyCode, AnyBody} {
		if outcome, listed := r[status][key]; listed && (key != AnyCode || code != "") {
			return outcome
		}
	}
	return carrier.Unknown
}
