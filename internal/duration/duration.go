// Package duration parses the durations that people type in flags, environment variables and configuration files.
package duration

import (
	"errors"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// Form and Limit describe a valid duration. Each completes a message that begins "NAME must be".
const (
	Form  = "a duration with a unit, such as 30s, 5m, 24h or 90d"
	Limit = "at most 106751d"
)

// The errors of [Parse] follow the name of a setting. They omit the value, which may be a misplaced secret.
var (
	ErrSyntax  = errors.New("must be " + Form)
	ErrTooLong = errors.New("must be " + Limit)
)

var (
	wellFormed = regexp.MustCompile(`^[-+]?(0|((\d+\.?\d*|\.\d+)(ns|us|µs|μs|ms|s|m|h|d))+)$`)
	daysTerm   = regexp.MustCompile(`[\d.]+d`)
)

// Parse is [time.ParseDuration] with the additional unit "d", which is always 24 hours. It accepts 90d, 1d12h and 1.5d.
func Parse(text string) (time.Duration, error) {
	if !wellFormed.MatchString(text) {
		return 0, ErrSyntax
	}
	d, err := time.ParseDuration(daysTerm.ReplaceAllStringFunc(text, inHours))
	if err != nil {
		return 0, ErrTooLong
	}
	return d, nil
}

// inHours rewrites a term such as 1.5d as 36.0h, without rounding.
func inHours(term string) string {
	number := strings.TrimSuffix(term, "d")
	days, ok := new(big.Rat).SetString(number)
	if !ok {
		return term
	}
	_, fraction, _ := strings.Cut(number, ".")
	return days.Mul(days, big.NewRat(24, 1)).FloatString(len(fraction)) + "h"
}
