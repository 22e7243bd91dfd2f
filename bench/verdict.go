package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// failure is a part that did not finish, or whose figures are invalid.
type failure struct {
	Part  string `json:"part"`
	Error string `json:"error"`
}

// unmeasured is true for a figure that had no samples to be computed from.
func (f figure) unmeasured() bool {
	return math.IsNaN(f.Value) || math.IsInf(f.Value, 0) || f.Unit == "/s" && f.Value == 0 && !f.MayBeZero
}

// conclude checks the figures of one part, and records whether the part failed. err is the part's own error.
func (r *report) conclude(p part, short bool, err error) {
	errs := []error{err}
	targets := 0
	for i, f := range r.Figures {
		if f.aim() != "" {
			targets++
		}
		switch {
		case f.unmeasured():
			errs = append(errs, fmt.Errorf("%q is %v, because it had no samples", f.What, f.Value))
		case short && !f.Count:
			r.Figures[i].AtLeast, r.Figures[i].AtMost, r.Figures[i].Below = 0, 0, 0
		case short && f.verdict() == notMet:
			errs = append(errs, fmt.Errorf("%q is %v, but must be %s", f.What, f.Value, f.aim()))
		}
	}
	if err == nil && (len(r.Figures) == 0 || targets < p.targets) {
		errs = append(errs, fmt.Errorf("figures are missing: the part reported %d, with %d of its %d targets", len(r.Figures), targets, p.targets))
	}
	r.Figures = slices.DeleteFunc(r.Figures, figure.unmeasured) // JSON has no NaN.
	if err := errors.Join(errs...); err != nil {
		r.Failures = append(r.Failures, failure{Part: p.name, Error: err.Error()})
	}
}

// summary is the last line of a run.
func (r *report) summary(short bool) string {
	var targets int
	var missed, failed, sentences []string
	for _, f := range r.Figures {
		if f.aim() != "" {
			targets++
		}
		if f.verdict() == notMet {
			missed = append(missed, f.Part)
		}
	}
	for _, f := range r.Failures {
		failed = append(failed, f.Part)
	}
	if n := len(missed); n > 0 {
		sentences = append(sentences, fmt.Sprintf("Targets not met: %d of %d, in %s.", n, targets, strings.Join(slices.Compact(missed), ", ")))
	}
	if len(failed) > 0 {
		sentences = append(sentences, fmt.Sprintf("Parts that failed: %s.", strings.Join(failed, ", ")))
	}
	switch {
	case len(sentences) > 0:
		return strings.Join(sentences, " ")
	case short:
		return "Every count is correct. The short form does not check times."
	default:
		return fmt.Sprintf("Every target was met (%d of %[1]d).", targets)
	}
}
