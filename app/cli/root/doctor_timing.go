package root

import (
	"cmp"
	"fmt"
	"time"

	"waybill/carrier/catalog"
	"waybill/carrier/sim"
	"waybill/internal/duration"
)

// Shorter times are valid, but are well below the defaults of any real carrier.
const (
	shortTimeout     = 20 * time.Second
	shortQuietPeriod = time.Minute
)

// checkTiming warns about production accounts whose times risk a second charge or needless manual review.
func checkTiming(carriers *catalog.Catalog, getenv func(string) string, r *report) {
	workerTimeout, _ := duration.Parse(getenv("WAYBILL_CARRIER_TIMEOUT")) // checkSettings reports a malformed one.
	for _, name := range carriers.Names() {
		account, _ := carriers.Carrier(name)
		if _, simulated := account.(*sim.Adapter); simulated || !carriers.IsProduction(name) {
			continue
		}
		if timeout := cmp.Or(carriers.Settings(name).Timeout, workerTimeout); timeout > 0 && timeout < shortTimeout {
			r.warn("timeout of "+name, fmt.Sprintf("%s is short, so slow purchases will be in doubt", timeout),
				"Set timeout to 65s or more, and lease to a longer time. docs/operators/carriers-yaml.md lists the defaults of each kind.")
		}
		if lookup := account.Capabilities().Lookup; lookup != nil && lookup.Lag+lookup.Processing < shortQuietPeriod {
			r.warn("quiet period of "+name, fmt.Sprintf("%s is short, so a slow purchase can be bought twice", lookup.Lag+lookup.Processing),
				"Remove class, lookup_lag and lookup_processing to use the defaults of this kind.")
		}
	}
}
