package service_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/internal/pgcluster"
	"waybill/internal/service"
	"waybill/test/pgrig"
)

var errServed = errors.New("serve was called")

func startUp(ctx context.Context, databaseURL string, wait time.Duration, logger *zap.Logger) error {
	return service.Startup{DBWait: wait}.Start(ctx, service.Database{DatabaseURL: databaseURL}, "127.0.0.1:0", logger,
		func(*service.Admin) error { return errServed })
}

func TestStartupWaitsForTheDatabase(t *testing.T) {
	t.Parallel()
	c := pgrig.Primary(t)
	databaseURL := c.URL("postgres")
	c.Stop(pgcluster.Fast)
	require.ErrorContains(t, startUp(t.Context(), databaseURL, time.Millisecond, zap.NewNop()), "WAYBILL_DB_WAIT")

	waiting := func(ctx context.Context) <-chan error {
		core, logs := observer.New(zap.WarnLevel)
		done := make(chan error, 1)
		go func() { done <- startUp(ctx, databaseURL, time.Hour, zap.New(core)) }()
		require.Eventually(t, func() bool { return logs.Len() > 0 }, time.Minute, 10*time.Millisecond)
		admin := "http://" + logs.All()[0].ContextMap()["admin_addr"].(string)
		for path, status := range map[string]int{"/healthz": 200, "/readyz": 503} {
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, admin+path, nil)
			require.NoError(t, err)
			resp, err := http.DefaultClient.Do(req)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, status, resp.StatusCode, path)
		}
		return done
	}
	ctx, stop := context.WithCancel(t.Context())
	stopped, served := waiting(ctx), waiting(t.Context())
	stop()
	require.NoError(t, <-stopped)
	require.NoError(t, c.Restart(t.Context(), pgcluster.Fast))
	require.ErrorIs(t, <-served, errServed)
}

func TestStartupDoesNotWaitForWrongSettings(t *testing.T) {
	t.Parallel()
	c := pgrig.Primary(t)
	conn, err := pgx.Connect(t.Context(), c.URL("postgres"))
	require.NoError(t, err)
	var hba string
	require.NoError(t, conn.QueryRow(t.Context(), `SHOW hba_file`).Scan(&hba))
	require.NoError(t, conn.Close(t.Context()))
	require.NoError(t, os.WriteFile(hba, []byte("host all guest 127.0.0.1/32 scram-sha-256\nhost all all 127.0.0.1/32 trust\n"), 0o600))
	require.NoError(t, c.Restart(t.Context(), pgcluster.Fast))
	u, err := url.Parse(c.URL("postgres"))
	require.NoError(t, err)
	u.User = url.UserPassword("guest", "hunter2")
	for code, databaseURL := range map[string]string{
		"28P01": u.String(), "3D000": c.URL("missing"),
		"unsupported startup parameter": pgrig.PgBouncer(t, c.URL("postgres")) + "&jit=off",
	} {
		err := startUp(t.Context(), databaseURL, time.Minute, zap.NewNop())
		require.ErrorContains(t, err, code)
		require.NotRegexp(t, "WAYBILL_DB_WAIT|hunter2", err.Error())
	}
	require.ErrorContains(t, service.Startup{DBWait: -1}.Validate(), "WAYBILL_DB_WAIT")
}
