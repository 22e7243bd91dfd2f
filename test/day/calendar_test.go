package day

import (
	"testing"
	"time"
	_ "time/tzdata" // A bare machine may have no zone database.

	"github.com/stretchr/testify/require"
)

// localZone is the time zone of the warehouse's address in Reno. Ship dates are in this zone.
var localZone = func() *time.Location {
	zone, err := time.LoadLocation("America/Los_Angeles")
	if err != nil {
		panic(err)
	}
	return zone
}()

// localDate returns the warehouse's date at a time.
func localDate(t time.Time) string { return t.In(localZone).Format(time.DateOnly) }

// untilSafeStart returns how long a run must wait so that it spans no midnight. Midnight UTC resets the
// spend limit, and local midnight ends the ship date.
func untilSafeStart(now time.Time, run time.Duration) time.Duration {
	for _, zone := range []*time.Location{time.UTC, localZone} {
		year, month, day := now.In(zone).Date()
		if left := time.Date(year, month, day+1, 0, 0, 0, 0, zone).Sub(now); left <= run {
			return left
		}
	}
	return 0
}

func TestARunHasOneShipDate(t *testing.T) {
	t.Parallel()
	for utc, want := range map[string]struct {
		wait time.Duration
		date string
	}{
		"2026-12-26 12:00:00": {0, "2026-12-26"},
		"2026-12-26 23:57:00": {3 * time.Minute, "2026-12-26"},
		"2026-12-27 00:50:00": {0, "2026-12-26"},
		"2026-12-27 07:58:00": {2 * time.Minute, "2026-12-27"},
		"2026-07-01 06:58:00": {2 * time.Minute, "2026-07-01"},
	} {
		now, err := time.Parse(time.DateTime, utc)
		require.NoError(t, err)
		require.Equal(t, want.wait, untilSafeStart(now, 5*time.Minute), utc)
		require.Equal(t, want.date, localDate(now.Add(want.wait)), utc)
	}
}
