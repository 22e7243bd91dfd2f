package carriertest

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// RequireSafe asserts that texts are safe to store: valid UTF-8 of at most 300 bytes, without control characters.
func RequireSafe(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) || len(text) > 300 {
			t.Fatalf("%q is not safe to store", text)
		}
	}
}

// RequirePointers asserts that the errors name these fields, in this order, and that each has a detail.
func RequirePointers(t *testing.T, want []string, complaints []carrier.FieldError) {
	t.Helper()
	var pointers []string
	for _, e := range complaints {
		pointers = append(pointers, e.Pointer)
		require.NotEmpty(t, e.Detail)
	}
	require.Equal(t, want, pointers)
}
