package jobs

import (
	"cmp"
	"encoding/json/v2"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Leases holds the duration of an attempt's lease for each carrier.
type Leases struct {
	Default   time.Duration
	ByCarrier map[string]time.Duration
}

// Of returns a carrier's lease duration.
func (l Leases) Of(carrier string) time.Duration { return cmp.Or(l.ByCarrier[carrier], l.Default) }

// JSON returns ByCarrier in seconds, as a query parameter.
func (l Leases) JSON() string {
	seconds := make(map[string]float64, len(l.ByCarrier))
	for name, d := range l.ByCarrier {
		seconds[name] = d.Seconds()
	}
	b, err := json.Marshal(seconds)
	if err != nil {
		panic(fmt.Sprintf("jobs: encoding leases: %v", err)) // Names and numbers always encode.
	}
	return string(b)
}

func (l Leases) all() []time.Duration {
	return append(slices.Collect(maps.Values(l.ByCarrier)), l.Default)
}
