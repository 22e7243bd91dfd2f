package reconcile

import "cmp"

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

// describeParts lists the charges of a questioned posting in its finding.
func (p *posting) describeParts() {
	if p.questioned == 0 || p.finding.Kind.OfManyParcels() {
		return
	}
	var parts Parts
	shares := []causeShare{{p.finding.CauseOrKind(), p.questioned, p.lines[0]}}
	if p.disputes == nil {
		shares = p.itemise()
	} else if p.disputes.excess == p.disputes.amount {
		shares[0].cause = p.disputes.cause
	}
	for _, s := range shares {
		if classOf(s.line.Line) == classCustoms {
			s.cause = Cause(TaxOrDuty)
		}
		parts = append(parts, Part{Cause: string(s.cause), Text: cmp.Or(s.line.Text, string(s.line.Kind)), Cents: s.cents})
	}
	if len(parts) > 1 || len(parts) == 1 && parts[0].Cause != string(p.finding.CauseOrKind()) {
		p.finding.Parts = &parts
	}
}
