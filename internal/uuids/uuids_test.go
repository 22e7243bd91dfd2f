package uuids

import (
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

// The expected value is the result of Python's uuid.uuid5(uuid.NAMESPACE_DNS, "python.org").
func TestNewV5AgreesWithAnotherImplementation(t *testing.T) {
	t.Parallel()
	dns := uuid.MustParse("6ba7b810-9dad-11d1-80b4-00c04fd430c8")
	require.Equal(t, "886313e1-3b8a-5372-9b90-0c9aee199e5d", NewV5(dns, "python.org").String())
}

// The dispatcher queues the orders of a batch by these times. The clock stands still, so the ids' fractions overflow
// into the next milliseconds.
func TestTimeFollowsTheOrderOfCreation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var previous time.Time
		for range 10_000 {
			at, ok := Time(uuid.NewV7())
			require.True(t, ok)
			require.True(t, at.After(previous), "%s follows %s", at, previous)
			previous = at
		}
		require.WithinDuration(t, time.Now(), previous, 5*time.Millisecond)
	})
}

func TestOtherVersionsHaveNoTime(t *testing.T) {
	t.Parallel()
	for _, id := range []uuid.UUID{uuid.Nil(), uuid.Max(), uuid.NewV4()} {
		_, ok := Time(id)
		require.False(t, ok, id)
	}
}
