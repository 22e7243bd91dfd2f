package apidocs

import (
	"compress/gzip"
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

// passedOn is the status of a request that the pages leave to the next handler.
const passedOn = http.StatusTeapot

func send(t *testing.T, cfg Config, method, target string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, target, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	Mount(cfg, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(passedOn) })).ServeHTTP(w, r)
	return w
}

func get(t *testing.T, target string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	return send(t, Config{}, http.MethodGet, target, header...)
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	for request, status := range map[string]int{
		"GET /": http.StatusOK, "HEAD /docs": http.StatusOK, "GET /docs/": http.StatusFound,
		"POST /": passedOn, "POST /docs": passedOn, "GET /v1": passedOn, "GET /v1/labels": passedOn,
		"GET /docs/assets/": passedOn, "GET /docs/assets/../errors": passedOn, "GET /docs/nothing": passedOn,
	} {
		method, target, _ := strings.Cut(request, " ")
		require.Equal(t, status, send(t, Config{}, method, target).Code, request)
	}
}

func TestHomeLeadsToTheConsole(t *testing.T) {
	t.Parallel()
	on := send(t, Config{Console: true}, http.MethodGet, "/").Body.String()
	require.Contains(t, on, `href="/docs"`)
	require.Contains(t, on, `href="/console"`)
	require.NotContains(t, on, "WAYBILL_CONSOLE")
	require.Equal(t, passedOn, send(t, Config{Console: true}, http.MethodGet, "/console").Code)

	for target, status := range map[string]int{"/": http.StatusOK, "/console": http.StatusNotFound} {
		off := get(t, target)
		require.Equal(t, status, off.Code)
		require.Contains(t, off.Body.String(), "WAYBILL_CONSOLE=true")
		require.NotContains(t, off.Body.String(), `href="/console"`)
	}
}

func TestPagesStayOnThisServer(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"/", referencePath, problem.ReferencePath} {
		page := get(t, target)
		policy := page.Header().Get("Content-Security-Policy")
		require.Contains(t, policy, "default-src 'none'; script-src 'self';")
		require.NotRegexp(t, `https?:|\*`, policy)
		links := regexp.MustCompile(`(?:href|src)="([^"#][^"]*)"`).FindAllStringSubmatch(page.Body.String(), -1)
		require.NotEmpty(t, links)
		for _, link := range links {
			if link[1] != "/v1/openapi.json" {
				linked := get(t, link[1], "Accept-Encoding", "gzip")
				require.Equal(t, http.StatusOK, linked.Code, link[1])
				require.NotEmpty(t, linked.Header().Get("Content-Type"), link[1])
			}
		}
	}
}

func TestErrorPageExplainsEveryCode(t *testing.T) {
	t.Parallel()
	for _, code := range problem.Codes() {
		target, anchor, _ := strings.Cut(code.DocURL(), "#")
		_, section, found := strings.Cut(get(t, target).Body.String(), fmt.Sprintf("id=%q>", anchor))
		require.True(t, found, code)
		section, _, _ = strings.Cut(section, "</section>")
		require.Contains(t, section, fmt.Sprintf(">%d<", problem.New(code, "").Status))
		require.Len(t, regexp.MustCompile(`<dd>.+\.</dd>`).FindAllString(section, -1), 2, "%s needs a cause and a remedy", code)
	}
}

func TestScalarMatchesItsNotice(t *testing.T) {
	t.Parallel()
	const target = assetsPath + "scalar.js"
	plain := get(t, target, "Accept-Encoding", "gzip;q=0")
	require.Empty(t, plain.Header().Get("Content-Encoding"))
	sum := sha256.Sum256(plain.Body.Bytes())
	require.Contains(t, get(t, assetsPath+"scalar-notice.txt").Body.String(), fmt.Sprintf("SHA-256: %x ", sum))

	compressed := get(t, target, "Accept-Encoding", "br, gzip")
	require.Equal(t, "gzip", compressed.Header().Get("Content-Encoding"))
	reader, err := gzip.NewReader(compressed.Body)
	require.NoError(t, err)
	body, err := io.ReadAll(reader)
	require.NoError(t, err)
	require.Equal(t, sum, sha256.Sum256(body))

	etag := compressed.Header().Get("ETag")
	require.NotEqual(t, plain.Header().Get("ETag"), etag)
	require.Equal(t, http.StatusNotModified, get(t, target, "Accept-Encoding", "gzip", "If-None-Match", etag).Code)
}

func TestEveryOperationHasOneTask(t *testing.T) {
	t.Parallel()
	var tasks []struct {
		Operations []string `json:"operations"`
	}
	require.NoError(t, json.Unmarshal(get(t, assetsPath+"tasks.json").Body.Bytes(), &tasks))
	var grouped []string
	for _, task := range tasks {
		grouped = append(grouped, task.Operations...)
	}
	contract, err := os.ReadFile("../httpapi/openapi.json")
	require.NoError(t, err)
	var operations []string
	for _, match := range regexp.MustCompile(`"operationId":\s*"(\w+)"`).FindAllSubmatch(contract, -1) {
		operations = append(operations, string(match[1]))
	}
	require.ElementsMatch(t, operations, grouped, "list each operation once in static/tasks.json")
	require.Equal(t, "orderLabel", grouped[0])
}
