// Package timezone converts times to named time zones.
package timezone

import (
	"sync"
	"time"
	_ "time/tzdata" // Container images often have no zone database.
)

// locations caches time zones by name, because loading one reads and parses a file.
var locations sync.Map

// In returns t in the named time zone, or in UTC if the name is empty or unknown.
func In(t time.Time, zone string) time.Time {
	if cached, ok := locations.Load(zone); ok {
		return t.In(cached.(*time.Location))
	}
	location, err := time.LoadLocation(zone)
	if err != nil {
		return t.UTC()
	}
	locations.Store(zone, location)
	return t.In(location)
}
