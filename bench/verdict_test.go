package main

import (
	"errors"
	"io"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSummary(t *testing.T) {
	t.Parallel()
	const failed = "Parts that failed: peak."
	met, slow := figure{Value: 1, Below: 2}, figure{Value: 3, Below: 2}
	for name, tc := range map[string]struct {
		figures []figure
		short   bool
		err     error
		want    string
	}{
		"AllMet":           {figures: []figure{met, {Value: 1}}, want: "Every target was met (1 of 1)."},
		"NotMet":           {figures: []figure{slow, met, slow}, want: "Targets not met: 2 of 3, in peak."},
		"Error":            {figures: []figure{met}, err: errors.New("broken"), want: failed},
		"NaN":              {figures: []figure{{Value: math.NaN(), Below: 2}}, want: failed},
		"Infinite":         {figures: []figure{met, {Value: math.Inf(1)}}, want: failed},
		"RateOfZero":       {figures: []figure{met, {Unit: "/s"}}, want: failed},
		"MissingTarget":    {figures: []figure{{Value: 1}}, want: failed},
		"ShortIgnoresTime": {figures: []figure{slow}, short: true, want: "Every count is correct. The short form does not check times."},
		"ShortChecksCount": {figures: []figure{{Value: .5, AtLeast: 1, Count: true}}, short: true, want: "Targets not met: 1 of 1, in peak. " + failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := settings{Short: tc.short}.runPart(t.Context(), io.Discard, part{name: "peak", targets: 1, run: func(r *run) error {
				r.report.add(tc.figures...)
				return tc.err
			}})
			require.Equal(t, tc.want, r.summary(tc.short))
			require.NoError(t, r.write(io.Discard, t.TempDir()))
		})
	}
}
