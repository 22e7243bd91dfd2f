package order

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
	"waybill/test/testfile"
)

func TestIdempotencyKey(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("k", maxKeyLen)
	for name, tt := range map[string]struct {
		lines []string
		want  string
		code  problem.Code
	}{
		"Bare":               {[]string{"label:918273:1:v1"}, "label:918273:1:v1", ""},
		"Quoted":             {[]string{`"label:918273:1:v1"`}, "label:918273:1:v1", ""},
		"QuotedEscapes":      {[]string{`"a\"b\\c"`}, `a"b\c`, ""},
		"BareWithMark":       {[]string{`a"b\c`}, `a"b\c`, ""},
		"BareEndsWithMark":   {[]string{`a"`}, `a"`, ""},
		"CaseCounts":         {[]string{"ABC"}, "ABC", ""},
		"Longest":            {[]string{long}, long, ""},
		"LongestQuoted":      {[]string{`"` + long + `"`}, long, ""},
		"Missing":            {nil, "", problem.IdempotencyKeyMissing},
		"Empty":              {[]string{""}, "", problem.IdempotencyKeyInvalid},
		"EmptyQuoted":        {[]string{`""`}, "", problem.IdempotencyKeyInvalid},
		"TooLong":            {[]string{long + "k"}, "", problem.IdempotencyKeyInvalid},
		"TooLongQuoted":      {[]string{`"` + long + `k"`}, "", problem.IdempotencyKeyInvalid},
		"Twice":              {[]string{"k", "k"}, "", problem.IdempotencyKeyInvalid},
		"JoinedByAProxy":     {[]string{"k, k"}, "", problem.IdempotencyKeyInvalid},
		"Space":              {[]string{"a b"}, "", problem.IdempotencyKeyInvalid},
		"SpaceQuoted":        {[]string{`"a b"`}, "", problem.IdempotencyKeyInvalid},
		"Tab":                {[]string{"a\tb"}, "", problem.IdempotencyKeyInvalid},
		"NUL":                {[]string{"a\x00b"}, "", problem.IdempotencyKeyInvalid},
		"NotASCII":           {[]string{"kéy"}, "", problem.IdempotencyKeyInvalid},
		"Delete":             {[]string{"a\x7f"}, "", problem.IdempotencyKeyInvalid},
		"OneMark":            {[]string{`"`}, "", problem.IdempotencyKeyInvalid},
		"Unterminated":       {[]string{`"abc`}, "", problem.IdempotencyKeyInvalid},
		"EscapedEnd":         {[]string{`"abc\"`}, "", problem.IdempotencyKeyInvalid},
		"MarkInside":         {[]string{`"a"b"`}, "", problem.IdempotencyKeyInvalid},
		"OtherEscape":        {[]string{`"a\nb"`}, "", problem.IdempotencyKeyInvalid},
		"Parameters":         {[]string{`"abc";a=1`}, "", problem.IdempotencyKeyInvalid},
		"TwoQuotedInOneLine": {[]string{`"a","b"`}, "", problem.IdempotencyKeyInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := ParseKey(tt.lines, "Send a key.")
			if tt.code == "" {
				require.NoError(t, err)
				require.Equal(t, tt.want, got)
				return
			}
			var refused *problem.Error
			require.ErrorAs(t, err, &refused)
			require.Equal(t, tt.code, refused.Document.Code)
			require.NotEmpty(t, refused.Document.Detail)
		})
	}
}

// FuzzIdempotencyKey checks that every accepted key has exactly the two spellings of the contract.
func FuzzIdempotencyKey(f *testing.F) {
	for _, seed := range []string{"k", `"k"`, `"a\"b"`, `a"b`, `"`, `""`, "a b", "\x00", `"a\`, strings.Repeat("k", 256)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		key, err := ParseKey([]string{value}, "")
		if err != nil {
			return
		}
		if key == "" || len(key) > maxKeyLen || strings.Trim(key, visible) != "" {
			t.Fatalf("%q gave the key %q", value, key)
		}
		quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(key) + `"`
		if again, err := ParseKey([]string{quoted}, ""); err != nil || again != key {
			t.Fatalf("%s gave %q, %v", quoted, again, err)
		}
		if value != key && value != quoted {
			t.Fatalf("%q and %q are one key", value, key)
		}
	})
}

const visible = "!\"#$%&'()*+,-./0123456789:;<=>?@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\\]^_`abcdefghijklmnopqrstuvwxyz{|}~"

func TestLimitsAreTheSameInSQL(t *testing.T) {
	t.Parallel()
	schema := testfile.Schema(t)
	for column, limit := range map[string]int{"idem_key": maxKeyLen, "note": maxNote, "custom_reference": maxCustomReference} {
		require.Contains(t, schema, fmt.Sprintf("(length(%s) <= %d)", column, limit))
	}
}

func TestReasonsToSkipAreTheSameInSQL(t *testing.T) {
	t.Parallel()
	var reasons []string
	for _, pointer := range []string{"/billing", "/packaging", "/weight_g"} {
		var problems strictjson.Errors
		problems.Add(pointer, "is not offered")
		reason, _ := skipReason(problems)
		reasons = append(reasons, reason)
	}
	require.Contains(t, testfile.Schema(t), "c.reason IN ('"+strings.Join(reasons, "', '")+"')")
}
