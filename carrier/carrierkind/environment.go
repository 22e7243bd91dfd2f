package carrierkind

// Environment says whether an account sells real labels. The values are stored. The zero value means unknown.
type Environment string

// The environments.
const (
	InSandbox    Environment = "sandbox"    // The carrier's test environment.
	InSimulator  Environment = "simulator"  // An account of the kind [Simulator].
	InProduction Environment = "production" // A carrier's production API on another host, or a connector anywhere.

	// OnThisMachine is a carrier's production API at a loopback address, where the simulator's imitations are.
	// It stands for production beside a sandbox, but not beside the simulator that may be serving it.
	OnThisMachine Environment = "local"
)

// IsTestBeside reports whether the labels of e must be kept from parcels in an installation that also has an account in other.
// The database functions sells_real_labels and simulated_test_accounts apply the same rule.
func (e Environment) IsTestBeside(other Environment) bool {
	return e == InSandbox && (other == InProduction || other == OnThisMachine) || e == InSimulator && other == InProduction
}

// Crosses reports whether one of the environments sells test labels and the other real ones. Neither an order nor an account's
// id may pass between two such environments.
func (e Environment) Crosses(other Environment) bool {
	return e.IsTestBeside(other) || other.IsTestBeside(e)
}
