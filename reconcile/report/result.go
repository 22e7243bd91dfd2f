package report

// Result is the overall outcome of a run.
type Result string

// The results. Distrusted means that an input is incomplete or does not add up, which may explain other findings.
const (
	Clean      Result = "clean"
	Findings   Result = "findings"
	Distrusted Result = "inputs_not_to_be_relied_on"
)

// ExitStatus returns 0 for Clean, 1 for Findings and 3 for Distrusted. Scripts rely on these values.
func (r Result) ExitStatus() int {
	switch r {
	case Clean:
		return 0
	case Findings:
		return 1
	default:
		return 3
	}
}
