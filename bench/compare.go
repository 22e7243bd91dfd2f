package main

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
)

// rival is what this build is compared with.
type rival struct {
	name string

	// bin is the folder of the programs, and serve starts them.
	bin   string
	serve func(*stack) error
}

func serveWaybill(s *stack) error { return s.serve(nil) }

func (r *run) previousRelease() rival { return rival{"other build", r.settings.Against, serveWaybill} }

func (r *run) dbosTransact() rival { return rival{"DBOS Transact", r.settings.Bin, (*stack).serveDBOS} }

// sample is one measurement of a turn. Its figure has the target of this build, and ratio has the target of the ratio to the rival.
type sample struct{ figure, ratio figure }

// alternate lets this build and a rival take turns, each on a new stack, because the machine's speed changes from minute
// to minute. measure returns the same samples in every turn. The report has their medians and ranges.
func (r *run) alternate(other rival, measure func(*stack) ([]sample, error)) error {
	if other.bin == "" {
		return fmt.Errorf("--against must name the folder of the %s", other.name)
	}
	sides := [2]rival{{"this build", r.settings.Bin, serveWaybill}, other}
	var taken [2][][]sample
	for turn := range 2 * r.settings.Turns {
		side := (turn + turn/2) % 2 // Each side goes first in every second pair.
		r.settings.Bin = sides[side].bin
		err := r.on(filepath.Join(r.report.part, []string{"this", "other"}[side]), nil, func(s *stack) error {
			if err := sides[side].serve(s); err != nil {
				return err
			}
			samples, err := measure(s)
			taken[side] = append(taken[side], samples)
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", sides[side].name, err)
		}
	}
	for i, first := range taken[0][0] {
		ours, theirs, ratio := first.figure, figure{Unit: first.figure.Unit, MayBeZero: first.figure.MayBeZero}, first.ratio
		ours.setMedian(taken[0], i)
		theirs.setMedian(taken[1], i)
		theirs.What, ratio.What, ratio.Value = "  "+other.name, "  ratio of the medians", ours.Value/theirs.Value
		r.report.add(ours, theirs)
		if theirs.Value != 0 || ratio.aim() != "" { // A program that was idle has no ratio.
			r.report.add(ratio)
		}
	}
	return nil
}

// setMedian sets the figure's value and range from sample i of every turn.
func (f *figure) setMedian(turns [][]sample, i int) {
	var values []float64
	for _, samples := range turns {
		values = append(values, samples[i].figure.Value)
	}
	slices.Sort(values)
	n := len(values)
	f.Value, f.Range = (values[(n-1)/2]+values[n/2])/2, []float64{values[0], values[n-1]}
	if math.IsNaN(values[0]) { // A turn had no samples.
		f.Value = values[0]
	}
}
