package usps

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFailedPaymentAuthorisationsBackOff(t *testing.T) {
	t.Parallel()
	now, requests := time.Unix(0, 0), 0
	p := &payments{now: func() time.Time { return now }, fetch: func(context.Context, string) (string, error) {
		requests++
		return "", errNoPayment
	}}
	after := func(access string) int {
		_, err := p.get(t.Context(), access)
		require.ErrorIs(t, err, errNoPayment)
		return requests
	}
	for range 30 {
		require.Equal(t, 1, after("a1"))
	}
	now = now.Add(time.Second)
	require.Equal(t, 2, after("a1"))
	require.Equal(t, 3, after("a2"), "a new access token does not wait")
}
