// Package errdetail adds a detail to a sentinel error, so that an interface can put the detail into its own sentence.
package errdetail

import (
	"errors"
	"fmt"
)

type detailedError struct{ sentinel, detail error }

func (e *detailedError) Error() string { return e.sentinel.Error() + ": " + e.detail.Error() }

func (e *detailedError) Unwrap() []error { return []error{e.sentinel, e.detail} }

// Wrap returns an error that reads "sentinel: detail". It wraps the sentinel, and any error that the format wraps.
func Wrap(sentinel error, format string, args ...any) error {
	return &detailedError{sentinel, fmt.Errorf(format, args...)}
}

// Of returns the detail that was given to [Wrap], or the whole message of any other error.
func Of(err error) string {
	if e, ok := errors.AsType[*detailedError](err); ok {
		return e.detail.Error()
	}
	return err.Error()
}
