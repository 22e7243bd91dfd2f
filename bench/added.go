package main

import (
	"math"
	"slices"
	"time"
)

// steps name the intervals between a parcel's milestones.
var steps = [...]string{
	"order due to first carrier request",
	"between carrier requests",
	"purchase response to label received",
	"label received to document downloaded",
}

// milestones are the moments at which the steps begin and end.
func (p parcel) milestones() [len(steps) + 1]time.Time {
	purchase := p.requests[slices.IndexFunc(p.requests, func(r carrierRequest) bool { return r.Purchase })]
	return [...]time.Time{p.due, p.requests[0].Arrived, purchase.Answered, p.labelled, p.downloaded}
}

// added returns how much of an interval passed while the carrier was not serving a request for the parcel.
func (p parcel) added(from, to time.Time) time.Duration {
	var sum time.Duration
	for _, r := range p.requests {
		if r.Arrived.After(to) {
			break
		}
		sum += max(r.Arrived.Sub(from), 0)
		if r.Answered.After(from) {
			from = r.Answered
		}
	}
	return sum + max(to.Sub(from), 0)
}

// addedTarget holds the limits of added latency in milliseconds. Zero sets no limit.
type addedTarget struct{ p50, p99 float64 }

// addLatency reports the parcels' added latency, in total and by step.
func (r *report) addLatency(name string, parcels []parcel, target addedTarget) {
	var total []time.Duration
	var byStep [len(steps)][]time.Duration
	retries := 0
	for _, p := range parcels {
		total = append(total, p.added(p.due, p.downloaded))
		at := p.milestones()
		for i := range steps {
			byStep[i] = append(byStep[i], p.added(at[i], at[i+1]))
		}
		retries += p.retries
	}
	r.add(
		figure{What: name + ": added latency, p50", Value: percentile(total, 50), Unit: "ms", AtMost: target.p50},
		figure{What: name + ": added latency, p99", Value: percentile(total, 99), Unit: "ms", AtMost: target.p99},
	)
	for i, step := range steps {
		r.add(
			figure{What: "  " + step + ", p50", Value: percentile(byStep[i], 50), Unit: "ms"},
			figure{What: "  " + step + ", p99", Value: percentile(byStep[i], 99), Unit: "ms"},
		)
	}
	r.add(
		figure{What: "  documents downloaded", Value: float64(len(parcels))},
		figure{What: "  requests that the API asked to repeat", Value: float64(retries)},
	)
}

// percentile sorts the samples, and returns the one at a rank in milliseconds. Without samples it is NaN.
func percentile(samples []time.Duration, percent int) float64 {
	if len(samples) == 0 {
		return math.NaN()
	}
	slices.Sort(samples)
	return samples[(len(samples)*percent+99)/100-1].Seconds() * 1000
}
