package strictjson

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/outbox/problem"
)

// Limits on the size of an error response.
const (
	MaxErrors  = 50
	MaxPointer = 200 // bytes; a pointer may echo a name that the caller made up
)

// Errors collects the field errors of one request.
type Errors []carrier.FieldError

// Add records an error, unless the field or an enclosing object already has one.
func (e *Errors) Add(pointer, detail string) {
	if len(pointer) > MaxPointer {
		pointer = strings.ToValidUTF8(pointer[:MaxPointer], "")
	}
	for _, known := range *e {
		if strings.HasPrefix(pointer+"/", known.Pointer+"/") {
			return
		}
	}
	if !e.Full() {
		*e = append(*e, carrier.FieldError{Pointer: pointer, Detail: detail})
	}
}

// Full reports whether further errors are dropped.
func (e *Errors) Full() bool { return len(*e) >= MaxErrors }

// Err returns the invalid_request problem that lists the errors, or nil if there are none.
func (e *Errors) Err() error {
	if len(*e) == 0 {
		return nil
	}
	refused := problem.Refuse(problem.InvalidRequest, "Correct the fields listed in errors. Nothing was changed.")
	refused.Document.Errors = *e
	return refused
}

// Invalid returns the invalid_request problem for one field.
func Invalid(pointer, detail string) error {
	var found Errors
	found.Add(pointer, detail)
	return found.Err()
}

// RequireInt checks that n is present, and from 1 to limit.
func (e *Errors) RequireInt(pointer string, n *int64, limit int64) {
	if n == nil {
		e.Add(pointer, "is required")
	}
	e.OptionalInt(pointer, n, limit)
}

// OptionalInt checks that n is absent, or from 1 to limit.
func (e *Errors) OptionalInt(pointer string, n *int64, limit int64) {
	if n != nil && (*n < 1 || *n > limit) {
		e.Add(pointer, fmt.Sprintf("must be from 1 to %d", limit))
	}
}

// MaxLength checks that text has at most limit characters.
func (e *Errors) MaxLength(pointer, text string, limit int) {
	if utf8.RuneCountInString(text) > limit {
		e.Add(pointer, fmt.Sprintf("must be at most %d characters", limit))
	}
}
