package catalog

import (
	"fmt"
	"regexp"
	"strings"

	"waybill/carrier/carrierkind"
)

// knownCompany matches a kind, one of EasyPost's names for a carrier, or the start of a ShipEngine service code.
var knownCompany = regexp.MustCompile(`^(usps|ups|fedex)(ship|dap|default|surepost|smartpost)?(_|$)`)

// Company identifies the carrier that delivers an account's service, also through an aggregator. The service may be
// empty. The result is only for comparison: two results are equal if they are known to be the same carrier.
func (c *Catalog) Company(name, service string) string {
	e := c.carriers[name].entry
	resold := strings.ToLower(e.account().Resold)
	names := []string{e.Kind, resold}
	if resold == "" {
		names[1] = strings.ToLower(service)
	}
	for _, name := range names {
		if m := knownCompany.FindStringSubmatch(name); m != nil {
			return m[1]
		}
	}
	if e.Kind == carrierkind.Connector { // One connector may serve several carriers.
		return e.Kind + " " + e.Name
	}
	return fmt.Sprintf("%s %s %v", e.Kind, resold, e.Options["carrier_id"])
}
