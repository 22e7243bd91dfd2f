package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPreferredWait(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		lines []string
		want  int
		ok    bool
	}{
		"None":              {nil, 0, false},
		"Wait":              {[]string{"wait=10"}, 10, true},
		"Zero":              {[]string{"wait=0"}, 0, true},
		"Quoted":            {[]string{`wait="10"`}, 10, true},
		"OtherCase":         {[]string{"Wait=10"}, 10, true},
		"Spaces":            {[]string{" wait = 10 "}, 10, true},
		"AmongOthers":       {[]string{"respond-async, wait=10"}, 10, true},
		"WithParameter":     {[]string{"wait=10; x=1"}, 10, true},
		"OnAnotherLine":     {[]string{"respond-async", "wait=10"}, 10, true},
		"FirstCounts":       {[]string{"wait=10, wait=20"}, 10, true},
		"Capped":            {[]string{"wait=31"}, 30, true},
		"CappedFarAway":     {[]string{"wait=99999999999999999999"}, 30, true},
		"InQuotes":          {[]string{`x="wait=10, wait=20"`}, 0, false},
		"Negative":          {[]string{"wait=-1"}, 0, false},
		"Fraction":          {[]string{"wait=1.5"}, 0, false},
		"Word":              {[]string{"wait=soon"}, 0, false},
		"Empty":             {[]string{"wait="}, 0, false},
		"NoValue":           {[]string{"wait"}, 0, false},
		"OtherName":         {[]string{"await=10"}, 0, false},
		"UnterminatedQuote": {[]string{`x="a, wait=10`}, 0, false},
		"Nothing":           {[]string{"", ",", ";"}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, ok := preferredWait(http.Header{"Prefer": tt.lines})
			require.Equal(t, tt.ok, ok)
			require.Equal(t, tt.want, got)
		})
	}
}
