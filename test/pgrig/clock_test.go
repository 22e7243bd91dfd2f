package pgrig

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// The offset applies to existing sessions too, and lasts through a restart.
func TestSetClockShiftsTheServersTime(t *testing.T) {
	t.Parallel()
	c := StartWithClock(t)
	connect := func() *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), c.URL("postgres"))
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close(t.Context()) })
		return conn
	}
	requireOff := func(conn *pgx.Conn, want time.Duration) {
		t.Helper()
		var now time.Time
		require.NoError(t, conn.QueryRow(t.Context(), `SELECT clock_timestamp()`).Scan(&now))
		require.InDelta(t, want, time.Until(now), float64(5*time.Second))
	}
	first := connect()
	requireOff(first, 0)
	require.NoError(t, SetClock(c, 90*time.Second))
	requireOff(first, 90*time.Second)
	require.NoError(t, SetClock(c, -time.Hour))
	requireOff(first, -time.Hour)
	require.NoError(t, c.Restart(t.Context(), pgcluster.Immediate))
	second := connect()
	requireOff(second, -time.Hour)
	require.NoError(t, SetClock(c, 0))
	requireOff(second, 0)
}
