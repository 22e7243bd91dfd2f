package strictjson

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"math"
	"strconv"
	"strings"
	"time"
)

// Parser is implemented by field types that parse their own JSON value, which is never null.
// The text of an error becomes the field's error.
type Parser interface {
	ParseJSON(value jsontext.Value) error
}

// Keyword is an enum value. Any case is accepted, and decoded as lower case.
type Keyword string

// ParseJSON implements [Parser].
func (k *Keyword) ParseJSON(value jsontext.Value) error {
	text, err := ParseText(value)
	*k = Keyword(strings.ToLower(text))
	return err
}

// ParseInteger accepts any number whose value is an exact integer, such as 1450, 1450.0 or 1.45e3.
func ParseInteger(value jsontext.Value) (int64, error) {
	text := string(value)
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err == nil:
		return n, nil
	case value.Kind() != '0':
		return 0, errors.New("must be an integer")
	case errors.Is(err, strconv.ErrRange):
		return 0, errors.New("must be an integer that fits in 64 bits")
	}
	// From 2^53 on, the sender's floating-point type may already have rounded the number.
	float, err := strconv.ParseFloat(text, 64)
	if err != nil || math.Abs(float) >= 1<<53 {
		return 0, errors.New("must be an integer, written without fraction or exponent")
	}
	// Compare the significant digits, because ParseFloat rounds a tiny fraction away.
	n = int64(float)
	mantissa, _, _ := strings.Cut(strings.ToLower(text), "e")
	digits := strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
	if digits != strings.Trim(strconv.FormatInt(n, 10), "-0") {
		return 0, errors.New("must be an integer")
	}
	return n, nil
}

var errControl = errors.New("must not contain control characters")

// ParseText accepts a string that has no [Unprintable] character.
func ParseText(value jsontext.Value) (string, error) { return parseString(value, Unprintable) }

func parseString(value jsontext.Value, forbidden func(rune) bool) (string, error) {
	unquoted, err := jsontext.AppendUnquote(nil, value)
	switch {
	case err != nil:
		return "", errors.New("must be a string")
	case bytes.ContainsFunc(unquoted, forbidden):
		return "", errControl
	}
	return string(unquoted), nil
}

// Unprintable reports whether r is a control character or a bidirectional override. Postgres cannot
// store NUL, and an override changes how an address reads.
func Unprintable(r rune) bool {
	return r < ' ' || r >= 0x7f && r < 0xa0 || r >= 0x202a && r <= 0x202e || r >= 0x2066 && r <= 0x2069
}

func parseBool(value jsontext.Value) (bool, error) {
	if kind := value.Kind(); kind != 't' && kind != 'f' {
		return false, errors.New("must be true or false")
	}
	return value.Kind() == 't', nil
}

// parseTime returns UTC, so that the offset does not affect a fingerprint. An empty string counts as omitted.
func parseTime(value jsontext.Value) (time.Time, error) {
	text, err := ParseText(value)
	if text == "" {
		return time.Time{}, err
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil || t.Year() < 1970 || t.UTC().Year() > 9999 {
		return time.Time{}, errors.New("must be an RFC 3339 time with an offset, such as 2030-03-01T17:00:00-08:00")
	}
	return t.UTC(), nil
}
