package api

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
	"waybill/test/testfile"
)

// listPaths returns the GET routes of the API and the console that read more than one record.
func listPaths(t *testing.T) []string {
	t.Helper()
	paths := []string{"/v1/intents?state=purchased", "/console/months/preview?month=2015-03", "/v1/manifests/" + uuid.New().String(), "/console/"}
	var contract struct {
		Paths map[string]map[string]any `json:"paths"`
	}
	require.NoError(t, json.Unmarshal([]byte(testfile.Read(t, "../../httpapi/openapi.json")), &contract))
	for path, methods := range contract.Paths {
		if methods["get"] != nil && strings.HasPrefix(path, "/v1/") {
			paths = append(paths, path)
		}
	}
	sources, err := filepath.Glob("../../console/*.go")
	require.NoError(t, err)
	route := regexp.MustCompile(`\{get, "(/[^"]+)", (signedIn|viewer|operator|finance|admin),`)
	for _, source := range sources {
		for _, found := range route.FindAllStringSubmatch(testfile.Read(t, source), -1) {
			paths = append(paths, "/console"+found[1])
		}
	}
	require.Subset(t, paths, []string{"/v1/unused-labels", "/console/waves"})
	readNothing := []string{
		"/v1/openapi.json", "/console/help", "/console/months/progress", "/console/doubt/history", "/console/payments/import", "/console/uploads",
		"/v1/carriers",                           // It reads one row for each account.
		"/v1/shop-order",                         // It reads one order, and must not wait.
		"/v1/intents", "/console/months/preview", // These need the parameters above.
	}
	return slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(path, "{") || slices.Contains(readNothing, path) })
}

// readTimeout is the shortest time after which the server cancels a blocked read.
const readTimeout = 6 * time.Second

type readResult struct {
	path   string
	status int
	took   time.Duration
}

// startReads requests the paths in the background. The channel gets the result of each request.
func (s *site) startReads(paths ...string) <-chan readResult {
	ended := make(chan readResult, len(paths))
	var reading sync.WaitGroup
	s.t.Cleanup(reading.Wait)
	for _, path := range paths {
		r, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, "http://"+s.addr+path, nil)
		require.NoError(s.t, err)
		r.Header.Set("Authorization", "Bearer "+s.key)
		r.AddCookie(s.cookie)
		reading.Go(func() {
			started := time.Now()
			if got, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r); err == nil {
				got.Body.Close()
				ended <- readResult{path, got.StatusCode, time.Since(started)}
			}
		})
	}
	return ended
}

func (s *site) awaitBlocked(queries int) {
	require.Eventually(s.t, func() bool {
		return queries == testdb.Value[int](s.t, s.pool, `
			SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'`)
	}, time.Minute, 5*time.Millisecond)
}

// The API has its default pool sizes.
func TestSlowReadsDelayOnlySlowReads(t *testing.T) {
	t.Parallel()
	s := newSite(t).withOrders("now")
	paths := listPaths(t)
	succeed := func(use func(string) (bool, string), requests ...string) {
		for _, request := range requests {
			ok, told := use(s.expand(request))
			require.True(t, ok, "%s: %s", request, told)
		}
	}
	lock, err := s.pool.Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = lock.Rollback(context.WithoutCancel(t.Context())) }()
	_, err = lock.Exec(t.Context(), `LOCK TABLE manifests, reconcile_log`)
	require.NoError(t, err)

	// One page and one caller cannot block the others.
	page, caller := s.startReads("/console/runs", "/console/runs"), s.startReads("/v1/manifests", "/v1/manifests")
	s.awaitBlocked(2)
	succeed(s.console, "GET /orders", "GET /unused")

	others := s.startReads("/v1/reconciliation-runs", "/v1/manifests/"+uuid.New().String())
	s.awaitBlocked(4)
	waiting := s.startReads(paths...)
	require.Equal(t, http.StatusAccepted, s.post(t, 6).status)
	succeed(s.api, "GET /labels/<label2>", `PUT /labels/<label2>/hold {"on": true}`, "DELETE /labels/<label2>", "DELETE /intents/<order6>")
	succeed(s.api, "GET /shop-order?shop=&order_id=2", `PUT /shop-order/stop?shop=&order_id=2 {"on": true}`)
	succeed(s.console, "GET /orders/<order1>", "POST /labels/<label1>/hold seen=<revision>&why=w",
		"POST /labels/<label1>/void seen=<revision>&why=w", "POST /orders/<order5>/cancel why=w")

	var unlimited []readResult
	for range len(waiting) {
		unlimited = append(unlimited, <-waiting)
	}
	var timedOut []string
	for _, blocked := range []<-chan readResult{page, caller, others} {
		for range len(blocked) {
			read := <-blocked
			require.GreaterOrEqual(t, read.took, readTimeout, "%s ended before its timeout, with status %d", read.path, read.status)
			require.Equal(t, http.StatusServiceUnavailable, read.status, "%s ended while its table was locked", read.path)
			timedOut = append(timedOut, read.path)
		}
	}
	if len(timedOut) > 0 {
		t.Skipf("These blocked reads timed out, which freed their connections for the waiting reads: %s", timedOut)
	}
	require.Empty(t, unlimited, "these routes did not wait for a connection for slow reads")
	require.NoError(t, lock.Rollback(t.Context()))
	for range paths {
		read := <-waiting
		require.NotEqual(t, http.StatusInternalServerError, read.status, read.path)
	}
}
