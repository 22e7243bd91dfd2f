package service_test

import (
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"waybill/internal/service"
	"waybill/test/testfile"
)

// reservedConnections is the default of superuser_reserved_connections.
const reservedConnections = 3

func defaultNeeds(t *testing.T) service.Needs {
	t.Helper()
	needs, err := service.Database{DatabaseURL: "postgres://127.0.0.1/waybill"}.Needs()
	require.NoError(t, err)
	return needs
}

func TestDefaultsFitASmallServer(t *testing.T) {
	t.Parallel()
	each := defaultNeeds(t)
	require.LessOrEqual(t, int(each.API+each.Worker+each.Command+each.Nightly), 25-reservedConnections)
}

// At worst, every old pod is still terminating when the last new one has started.
func TestChartFitsADefaultServerDuringAnUpdate(t *testing.T) {
	t.Parallel()
	var values map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(testfile.Read(t, "../../deploy/helm/waybill/values.yaml")), &values))
	replicas := func(component string) int32 { return int32(values[component].(map[string]any)["replicas"].(uint64)) }
	each := defaultNeeds(t)
	pods := 2 * (replicas("api")*each.API + replicas("worker")*each.Worker)
	migration := each.Command
	require.LessOrEqual(t, int(pods+migration+each.Nightly+each.Command), 100-reservedConnections)
}

func TestIdleConnectionsAreClosedWithinAMinute(t *testing.T) {
	t.Parallel()
	cfg, err := service.Database{DatabaseURL: "postgres://127.0.0.1/waybill"}.PoolConfig()
	require.NoError(t, err)
	require.LessOrEqual(t, cfg.MaxConnIdleTime+cfg.HealthCheckPeriod, time.Minute)
	require.Less(t, cfg.MaxConnIdleTime, cfg.HealthCheckPeriod, "a check must not reorder connections before they count as idle")

	cfg, err = service.Database{DatabaseURL: "postgres://127.0.0.1/waybill?pool_max_conn_idle_time=1h&pool_health_check_period=2h"}.PoolConfig()
	require.NoError(t, err)
	require.Equal(t, []time.Duration{time.Hour, 2 * time.Hour}, []time.Duration{cfg.MaxConnIdleTime, cfg.HealthCheckPeriod})
}
