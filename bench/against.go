package main

import "errors"

// against has two builds take turns, so that what a change is worth shows on a machine that is never twice the
// same: make build, keep bin under another name, change, and run with --against.
func (r *run) against() error {
	if r.settings.Against == "" {
		return errors.New("--against says which programs to compare those of --bin with")
	}
	turns := sized(r, 3, 1)
	mine, other := r.settings.Bin, r.settings.Against
	bought, cost := map[string]float64{}, map[string]float64{}
	accepted := map[string]float64{}
	for turn := range turns {
		for _, bin := range [][]string{{mine, other}, {other, mine}}[turn%2] {
			r.settings.Bin = bin
			var w work
			err := r.on(map[string]string{mine: "against/this", other: "against/other"}[bin], nil, func(s *stack) (err error) {
				if err := s.serve(nil); err != nil {
					return err
				}
				if w, err = s.burst(r.settings.Duration / 2); err != nil {
					return err
				}
				s.worker.Kill()
				s.forget(s.worker)
				rate, err := s.order(r.settings.Duration / 2)
				accepted[bin] += rate
				return err
			})
			if err != nil {
				return err
			}
			bought[bin], cost[bin] = bought[bin]+w.bought/float64(turns), cost[bin]+w.processor()/float64(turns)
		}
	}
	r.report.add(
		figure{What: "bought by " + mine, Value: bought[mine], Unit: "/s"},
		figure{What: "bought by the other build", Value: bought[other], Unit: "/s"},
		figure{What: "accepted with no worker, ratio", Value: accepted[mine] / accepted[other], AtLeast: .9},
		figure{What: "bought, ratio", Value: bought[mine] / bought[other]},
		figure{What: "CPU per label, ratio", Value: cost[mine] / cost[other]},
	)
	return nil
}
