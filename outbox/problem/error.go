package problem

import (
	"errors"
	"time"
)

// Any operation of the outbox may return these errors.
var (
	// ErrUnavailable means that the database is unreachable, or that the outcome of a commit is unknown. A repeat
	// with the same key returns the actual result.
	ErrUnavailable = errors.New("outbox is unavailable")

	// ErrNotFound means that a row does not exist or belongs to another caller.
	ErrNotFound = errors.New("not found")
)

// Error is an error that may be shown to the caller.
type Error struct {
	Document Document

	// RetryAfter is how long the caller should wait before a retry. It is zero if, and only if, the error is final.
	RetryAfter time.Duration

	// Cause is logged, and never sent to the caller.
	Cause error
}

// Refuse returns the error for a code.
func Refuse(code Code, detail string) *Error {
	return &Error{Document: New(code, detail), RetryAfter: code.RetryDelay()}
}

func (e *Error) Error() string { return string(e.Document.Code) + ": " + e.Document.Detail }

func (e *Error) Unwrap() error { return e.Cause }

// After asks for a longer delay than the code's own, or marks a case of a final code as temporary. It returns e.
func (e *Error) After(d time.Duration) *Error {
	e.RetryAfter = max(e.RetryAfter, d)
	return e
}

// Because sets Cause and returns e.
func (e *Error) Because(err error) *Error {
	e.Cause = err
	return e
}
