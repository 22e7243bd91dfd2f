package root

import (
	"cmp"
	"fmt"
	"time"

	"waybill/carrier/catalog"
	"waybill/carrier/sim"
)

// Shorter times are valid, but are well below those that carriers.example.yaml gives for any real carrier.
const (
	shortTimeout     = 20 * time.Second
	shortQuietPeriod = time.Minute
)

// checkTiming warns about production accounts whose times risk a second charge or needless manual review.
func checkTiming(carriers *catalog.Catalog, getenv func(string) string, r *report) {
	workerTimeout, _ := time.ParseDuration(getenv("WAYBILL_CARRIER_TIMEOUT")) // The worker reports a malformed one.
	for _, name := range carriers.Names() {
		account, _ := carriers.Carrier(name)
		if _, simulated := account.(*sim.Adapter); simulated || !carriers.IsProduction(name) {
			continue
		}
		if timeout := cmp.Or(carriers.Settings(name).Timeout, workerTimeout); timeout > 0 && timeout < shortTimeout {
			r.warn("timeout of "+name, fmt.Sprintf("%s is short, so slow purchases will be in doubt", timeout),
				"Set timeout and lease as in carriers.example.yaml.")
		}
		if lookup := account.Capabilities().Lookup; lookup != nil && lookup.Lag+lookup.Processing < shortQuietPeriod {
			r.warn("quiet period of "+name, fmt.Sprintf("%s is short, so a slow purchase can be bought twice", lookup.Lag+lookup.Processing),
				"Set lookup_lag and lookup_processing to at least the values in carriers.example.yaml.")
		}
	}
}
