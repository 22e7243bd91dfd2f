package policy

import (
	"slices"
	"strings"
	"time"
)

// refusalLasts is how long a refused service is reported after its latest refusal. While an order waits for the service,
// trials keep renewing the report.
const refusalLasts = 5 * time.Minute

// ObserveRefusedService records that the carrier refuses the account for an order's service and direction, with the given
// error code. That needs no further evidence, so such orders are set aside at once, and the account's breaker is unaffected.
func (a *Account) ObserveRefusedService(t Traits, code string, now time.Time) {
	refused := kind{Pattern: Traits{ServiceTrait: t[ServiceTrait], DirectionTrait: t[DirectionTrait]}, Found: now, Tried: now, Refusal: code}
	if len(a.Aside.Kinds) == 0 {
		a.Aside.Outage = Outage{FirstFailure: now}
	}
	others := slices.DeleteFunc(a.Aside.Kinds, func(k kind) bool { return k.Pattern == refused.Pattern })
	a.Aside.Kinds, a.Aside.LastFailure = lastOf(append(others, refused), maxRemembered), now
}

// RefusedServices describes the services for which the carrier has recently refused the account. It is empty if there are none.
func (a *Account) RefusedServices(now time.Time) string {
	var names []string
	for _, k := range a.Aside.Kinds {
		if k.Refusal != "" && now.Sub(k.Found) < refusalLasts {
			names = append(names, k.Pattern.describe()+" (error "+k.Refusal+")")
		}
	}
	slices.Sort(names)
	return strings.Join(names, " and ")
}
