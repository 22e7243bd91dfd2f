package carrierhttp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestExcerpt(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		`{"status": "odd", "to": {"name": "Ada", "zip": 97205, "ada@example.org": true}, "token": "s3cret", "postage": 6.45}`: `{ status: odd to: { name: (string) zip: (number) (name): true } token: (string) postage: 6.45 }`,
		`{"code": "No such person: Ada", "status": ["Ada"]}`:                                                                  `{ code: (string) status: [ (string) ] }`,
		`<p>Ada</p>`: "(not JSON from byte 0 of 10)",
	} {
		require.Equal(t, want, Excerpt([]byte(body)))
	}
	long := Excerpt([]byte("[" + strings.Repeat(`"x",`, 10_000) + "1]"))
	require.LessOrEqual(t, len(long), carrier.MaxExcerpt)
	require.Contains(t, long, "truncated")
}
