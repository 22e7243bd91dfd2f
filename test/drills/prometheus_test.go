//go:build drills

package drills

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/test/stack"
	"waybill/test/testfile"
)

const (
	// scrapeEvery is the interval of the Helm chart, and scrapeTimeout is the default of Prometheus.
	scrapeEvery   = 15 * time.Second
	scrapeTimeout = 10 * time.Second

	// heldFor is how long the last scrape is repeated, so that the drill need not wait for a ticket's "for" period.
	heldFor = 20 * time.Minute
)

// recording holds the scrapes of real processes, for promtool to evaluate.
type recording struct {
	began time.Time

	mu      sync.Mutex
	scrapes int
	series  map[string]map[int]float64
}

var sampleLine = regexp.MustCompile(`(?m)^(up|waybill_\w+)(?:\{(.*)\})? (\S+)$`)

// scrape records one sample of each series, with the labels and the series "up" that Prometheus adds.
func (r *recording) scrape(ctx context.Context, targets []*daemon.Program) {
	var scraping sync.WaitGroup
	for _, p := range targets {
		scraping.Go(func() {
			page := metricsPage(ctx, p)
			r.mu.Lock()
			defer r.mu.Unlock()
			for _, m := range sampleLine.FindAllStringSubmatch(page, -1) {
				value, _ := strconv.ParseFloat(m[3], 64)
				if strings.HasSuffix(m[1], "_timestamp_seconds") {
					value -= float64(r.began.Unix()) // The clock of promtool starts at 0.
				}
				name := fmt.Sprintf("%s{job=%q,instance=%q,%s}", m[1], p.Name, p.AdminURL, m[2])
				if r.series[name] == nil {
					r.series[name] = map[int]float64{}
				}
				r.series[name][r.scrapes] = value
			}
		})
	}
	scraping.Wait()
	r.scrapes++
}

func metricsPage(ctx context.Context, p *daemon.Program) string {
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, p.AdminURL+"/metrics", nil)
	got, err := http.DefaultClient.Do(request)
	if err != nil {
		return "up 0"
	}
	defer got.Body.Close()
	page, err := io.ReadAll(got.Body)
	if err != nil || got.StatusCode != http.StatusOK {
		return "up 0"
	}
	return string(page) + "up 1"
}

var firedAlert = regexp.MustCompile(`\{alertname="(\w+)", severity="(\w+)"\} ([0-9.E+]+)`)

// alerts evaluates the shipped rules, and returns when each alert first fired, by severity and name.
func (r *recording) alerts(t *testing.T) map[string]map[string]time.Duration {
	t.Helper()
	rules, err := filepath.Abs(stack.Current + "/deploy/alerts.yml")
	require.NoError(t, err)
	steps := r.scrapes + int(heldFor/scrapeEvery)
	var test strings.Builder
	fmt.Fprintf(&test, `rule_files: [%q]
evaluation_interval: %[2]s
tests:
  - interval: %[2]s
    promql_expr_test:
      - eval_time: %[3]s
        expr: min by (alertname, severity) (min_over_time(timestamp(ALERTS{alertstate="firing"})[%[3]s:%[2]s]))
    input_series:
`, rules, scrapeEvery, time.Duration(steps-1)*scrapeEvery)
	ruleText := testfile.Read(t, rules)
	for name, samples := range r.series {
		if metric, _, _ := strings.Cut(name, "{"); strings.Contains(ruleText, metric) {
			fmt.Fprintf(&test, "      - {series: %q, values: %q}\n", name, r.values(samples, steps))
		}
	}
	// The test expects no alert, because promtool prints a result only if it is unexpected.
	out, err := exec.CommandContext(t.Context(), os.Getenv("PROMTOOL"), "test", "rules", testfile.Temp(t, "drill.yml", test.String())).CombinedOutput()
	matches := firedAlert.FindAllStringSubmatch(string(out), -1)
	if len(matches) == 0 {
		require.NoError(t, err, "%s", out)
	}
	fired := map[string]map[string]time.Duration{"page": {}, "ticket": {}}
	for _, m := range matches {
		seconds, err := strconv.ParseFloat(m[3], 64)
		require.NoError(t, err)
		fired[m[2]][m[1]] = time.Duration(seconds) * time.Second
	}
	return fired
}

// values writes a series in the notation of promtool. After the recording, it repeats the latest sample of the
// last three scrapes, because one slow scrape can lack the gauges that are read from the database.
func (r *recording) values(samples map[int]float64, steps int) string {
	values, held := make([]string, steps), "stale"
	for i := range values {
		value, ok := samples[i]
		switch {
		case ok:
			values[i] = strconv.FormatFloat(value, 'f', -1, 64)
			if i >= r.scrapes-3 {
				held = values[i]
			}
		case i < r.scrapes:
			values[i] = "stale"
		default:
			values[i] = held
		}
	}
	return strings.Join(values, " ")
}
