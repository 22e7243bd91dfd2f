package reconcile

// DisputeStatus is how far a claim against the carrier has come.
type DisputeStatus string

// The statuses of a dispute.
const (
	Claimed        DisputeStatus = "claimed"
	PartlyCredited DisputeStatus = "partly_credited"
	FullyCredited  DisputeStatus = "credited"
	WrittenOff     DisputeStatus = "written_off"
)

// DisputeStatus returns "" for a finding that was neither disputed, credited nor written off.
func (f Finding) DisputeStatus() DisputeStatus {
	switch {
	case f.State == Acknowledged && f.WrittenOffOn != 0:
		return WrittenOff
	case f.State == CreditedBack, f.State == Cleared && f.Credited > 0:
		return FullyCredited
	case f.Held() > 0 && f.Credited > 0:
		return PartlyCredited
	case f.State == Disputed:
		return Claimed
	}
	return ""
}

// CanWriteOff reports whether the finding holds an amount from an invoice's lines, or accrues one.
func (f Finding) CanWriteOff() bool {
	return f.Kind == NeverBilled || f.Hold() > 0 && f.Hold() != HoldAll
}
