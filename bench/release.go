package main

import (
	"fmt"
	"path/filepath"
)

// easypostRelease compares a burst through EasyPost with release e30978c4.
func (r *run) easypostRelease() error {
	return r.compareWithRelease("--release", r.settings.Release, 1.3)
}

// lightRelease compares a burst of the light profile with release 65a87fb.
func (r *run) lightRelease() error {
	return r.compareWithRelease("--light-release", r.settings.LightRelease, 1)
}

// blindRelease compares a healthy blind account with the previous release, at a steady 400 orders per second. That
// needs about 400 calls in flight, which is far above the default doubt budget. The account needs about ten
// seconds to earn that concurrency, so the target applies to the second half of the load.
func (r *run) blindRelease() error {
	r.workload.account, r.workload.rate = blindAccount, 400
	r.settings.Duration = sized(r, 6*r.settings.Duration, 3*r.settings.Duration)
	return r.compareWithRelease("--against", r.settings.Against, .9)
}

// compareWithRelease alternates bursts of this build and of the programs in the folder that a flag names.
func (r *run) compareWithRelease(flag, folder string, atLeast float64) error {
	if folder == "" {
		return fmt.Errorf("%s must name the folder of the released programs", flag)
	}
	bins := map[string]string{"this": r.settings.Bin, "released": folder}
	order := turns(r, 2, "this", "released", "released", "this")
	bought, steady := map[string]float64{}, map[string]float64{}
	for _, build := range order {
		r.settings.Bin = bins[build]
		w, err := r.burstOn(filepath.Join(r.report.part, build), r.settings.Duration/2)
		if err != nil {
			return fmt.Errorf("%s build: %w", build, err)
		}
		bought[build] += w.bought / float64(len(order)/2)
		steady[build] += w.steady / float64(len(order)/2)
	}
	if r.workload.rate > 0 && !r.settings.Short { // A short load ends before its first label is bought.
		r.report.add(figure{What: "ratio to the released build, including the start", Value: bought["this"] / bought["released"]})
		bought = steady
	}
	r.report.add(
		figure{What: "bought by this build", Value: bought["this"], Unit: "/s"},
		figure{What: "bought by the released build", Value: bought["released"], Unit: "/s"},
		figure{What: "ratio to the released build", Value: bought["this"] / bought["released"], AtLeast: atLeast},
	)
	return nil
}
