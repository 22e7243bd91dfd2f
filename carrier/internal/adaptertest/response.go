// Package adaptertest builds carrier responses, and tests how an adapter interprets them.
package adaptertest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Response builds a carrier's response. If whole is false, the body was truncated.
func Response(status int, contentType string, body []byte, whole bool) carrierhttp.Answer {
	return carrierhttp.Answer{Status: status, Header: http.Header{"Content-Type": {contentType}}, Body: body, Whole: whole}
}

// Responder returns a function that builds complete responses of one media type.
func Responder(contentType string) func(status int, body string) carrierhttp.Answer {
	return func(status int, body string) carrierhttp.Answer {
		return Response(status, contentType, []byte(body), true)
	}
}

// Seed adds arguments for [Response] to the corpus. Each body is added as JSON with every status,
// and with the status of a success both truncated and as HTML.
func Seed(f *testing.F, success int, statuses []int, bodies []string) {
	for _, body := range bodies {
		for _, status := range statuses {
			f.Add(status, carrierhttp.JSON, []byte(body), true)
		}
		f.Add(success, carrierhttp.JSON, []byte(body), false)
		f.Add(success, "text/html", []byte(body), true)
	}
}

// Unpriced takes the place of an expected code when the label is bought but its price is unreadable.
const Unpriced = "bought with an unknown price"

// An Edit replaces text in a valid response to a purchase. Code and Evidence are for [RequireResult].
type Edit = struct {
	Old, With string
	Code      string
	Evidence  bool
}

// RequireResult checks the result of a response with a success status. The label must be bought if code is
// empty or [Unpriced], and the outcome must be unknown otherwise. If evidence is true, r must include a label.
func RequireResult(t *testing.T, r carrier.Result, code string, evidence bool) {
	t.Helper()
	require.Equal(t, code == Unpriced, r.Outcome == carrier.Bought && r.Label.CostUnknown && r.Label.Cost == carrier.Money{Currency: "USD"})
	require.Equal(t, strings.TrimPrefix(code, Unpriced), r.Code, r.Message)
	require.Equal(t, evidence, r.Label != nil)
	want := carrier.Unknown
	if code == "" || code == Unpriced {
		want = carrier.Bought
	}
	require.Equal(t, want, r.Outcome)
}

// A Refusal is a response to a purchase that yields no label, with the expected outcome and code.
type Refusal = struct {
	Response carrierhttp.Answer
	Outcome  carrier.Outcome
	Code     string
}

// RunRefusals checks how classify interprets each response.
func RunRefusals(t *testing.T, classify func(carrierhttp.Answer) carrier.Result, cases map[string]Refusal) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := classify(tt.Response)
			require.Equal(t, tt.Outcome, r.Outcome)
			require.Equal(t, tt.Code, r.Code)
			require.Nil(t, r.Label)
			require.True(t, r.Answered)
		})
	}
}

// A Void is a response to a void request, with the expected state.
type Void = struct {
	Response carrierhttp.Answer
	State    carrier.VoidState
}

// RunVoids checks the result of each response as read reports it, and that no message repeats the name "Ada".
func RunVoids(t *testing.T, read func(carrierhttp.Answer) carrierhttp.VoidReport, cases map[string]Void) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := tt.Response.ConcludeVoid(carrier.VoidRequest{}, read(tt.Response))
			require.Equal(t, tt.State, got.State)
			require.NotContains(t, got.Message, "Ada")
		})
	}
}
