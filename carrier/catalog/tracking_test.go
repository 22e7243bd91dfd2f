package catalog

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTrackingSettings(t *testing.T) {
	t.Parallel()
	load := func(entry, section string) (*Catalog, error) {
		return Load(write(t, entry+"    tracking: "+section+"\n"), func(string) string { return "secret" })
	}
	plain, err := Load(write(t, good), noEnv)
	require.NoError(t, err)
	tracked, err := load(good, "{daily_requests: 50, auto_void_after: 80h}")
	require.NoError(t, err)
	require.Equal(t, Tracking{
		DailyRequests: 50, FirstCheckAfter: 12 * time.Hour, UnusedAfter: 72 * time.Hour, Horizon: 720 * time.Hour, AutoVoidAfter: 80 * time.Hour,
	}, tracked.Settings("sim").Tracking)
	require.Zero(t, plain.Settings("sim").Tracking)
	require.Equal(t, plain.Settings("sim").OptionsSum, tracked.Settings("sim").OptionsSum)
	require.NotEqual(t, plain.Identities()[0].Settings, tracked.Identities()[0].Settings, "processes must agree on it")

	require.Equal(t, `map["AutoVoidAfter":"80h0m0s" "DailyRequests":"50"]`, describe(reflect.ValueOf(tracked.carriers["sim"].entry.Tracking)),
		"the previous release hashes the same file alike")
	all, err := load(good, "{daily_requests: 50, delivery: true, prepaid: true, auto_void_after: 80h, auto_voids_per_day: 7}")
	require.NoError(t, err)
	got := all.Settings("sim").Tracking
	require.Equal(t, []any{true, true, 7}, []any{got.Delivery, got.Prepaid, got.AutoVoidsPerDay})

	_, err = load(good, "{daily_requests: 656640000}")
	require.NoError(t, err, "400 labels a second, each followed to its delivery by 19 requests")

	other := strings.NewReplacer("keyed", "blind\n    secret_env: S", "SIM-1", `"123456789"`).Replace(good)
	production := strings.NewReplacer("kind: sim", "kind: easypost", "http://127.0.0.1:8090", "https://carrier.example/v2").Replace(other)
	for _, tt := range []struct{ entry, section, want string }{
		{good, "{}", "daily_requests: must be from 1"},
		{good, "{daily_requests: 1000000001}", "daily_requests: must be from 1"},
		{good, "{daily_requests: 1, budget: 2}", "budget"},
		{good, "{daily_requests: 1, first_check_after: -1h}", "first_check_after: must be"},
		{good, "{daily_requests: 1, horizon: 24h}", "unused_after: must be"},
		{good, "{daily_requests: 1, horizon: 2400h}", "horizon: must be at most"},
		{good, "{daily_requests: 1, auto_void_after: 1h}", "at least unused_after"},
		{good, "{daily_requests: 1, auto_void_after: 80h, auto_voids_per_day: 0}", "to stop automatic voids, remove auto_void_after"},
		{production, "{daily_requests: 1, auto_void_after: 80h}", "for a production account"},
		{strings.Replace(other, "kind: sim", "kind: fedex\n    options: {client_id: id}", 1), "{daily_requests: 1}", "not set up for tracking"},
		{strings.NewReplacer("kind: sim", "kind: easyship\n    options: {services: {ground: c1}}", ":8090", ":8090/2023-01").Replace(other), "{daily_requests: 1}", "cannot track parcels"},
	} {
		_, err := load(tt.entry, tt.section)
		require.ErrorContains(t, err, tt.want)
	}
}
