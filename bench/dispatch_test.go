package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFullestWindow(t *testing.T) {
	t.Parallel()
	for want, seconds := range [][]int64{{}, {0, 61, 122}, {0, 60, 121}, {0, 59, 61, 119, 200}} {
		var times []time.Time
		for _, s := range seconds {
			times = append(times, time.Unix(s, 0))
		}
		require.Equal(t, want, fullestWindow(times, time.Minute), seconds)
	}
}

func TestOnlySelectsAPartOrAGroup(t *testing.T) {
	t.Parallel()
	for only, want := range map[string]int{"dispatch": 6, "dispatch/wave": 1, "peak": 1, "two": 0} {
		require.Len(t, settings{Only: []string{only}}.chosen(), want, only)
	}
}
