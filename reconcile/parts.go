package reconcile

// Part is one charge of a finding, or one cause of a finding about many parcels. It is stored as JSON.
type Part struct {
	Cause string `json:"cause"`
	// Text is the carrier's name for the charge, or is empty.
	Text string `json:"text,omitempty"`
	// Cents is the amount in minor units, before tax and credits.
	Cents int64 `json:"cents"`
}

// Parts lists all parts of a finding.
type Parts []Part

// Total returns the sum of the parts.
func (parts Parts) Total() (cents int64) {
	for _, p := range parts {
		cents += p.Cents
	}
	return cents
}
