package main

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"waybill/internal/daemon"
	"waybill/test/rig"
)

// prometheus is a server that scrapes a stack's API and worker, and evaluates the shipped alerts.
type prometheus struct {
	run         *run
	url         string
	scrapeEvery time.Duration
}

// startPrometheus returns once the server has scraped both programs and loaded the alerts. The stack stops it.
func (s *stack) startPrometheus() (*prometheus, error) {
	port, err := daemon.FreePort(s.run.ctx)
	if err != nil {
		return nil, err
	}
	address := fmt.Sprint("127.0.0.1:", port)
	p := &prometheus{run: s.run, url: "http://" + address, scrapeEvery: sized(s.run, 15*time.Second, time.Second)} // The chart's interval.
	rules, err := filepath.Abs("deploy/alerts.yml")
	config, data := filepath.Join(s.dir, "prometheus.yml"), filepath.Join(s.dir, "prometheus")
	if err = errors.Join(err, os.RemoveAll(data), os.WriteFile(config, fmt.Appendf(nil, `
global: {scrape_interval: %s}
rule_files: [%q]
scrape_configs:
  - {job_name: api, static_configs: [{targets: [%q]}]}
  - {job_name: worker, static_configs: [{targets: [%q]}]}
`, p.scrapeEvery, rules, strings.TrimPrefix(s.api.AdminURL, "http://"), strings.TrimPrefix(s.worker.AdminURL, "http://")), 0o600)); err != nil {
		return nil, fmt.Errorf("configuring Prometheus: %w", err)
	}
	started, err := rig.Launcher{OwnSession: true}.Launch(s.run.ctx, filepath.Join(s.dir, "prometheus.log"), s.run.settings.Prometheus,
		"--config.file="+config, "--storage.tsdb.path="+data, "--web.listen-address="+address)
	if err != nil {
		return nil, err
	}
	s.running = append(s.running, &program{started})
	return p, rig.Wait{Interval: 200 * time.Millisecond}.Drain(s.run.ctx, "Prometheus has scraped both programs", func() (int, error) {
		up, _ := p.value(`sum(up)`, time.Now()) // It fails until the server is ready.
		_, page, _ := fetch(s.run.ctx, http.DefaultClient, http.MethodGet, p.url+"/api/v1/rules?type=alert", nil, nil)
		if up < 2 || !strings.Contains(string(page), `"severity":"page"`) {
			return 1, nil
		}
		return 0, nil
	})
}

// series is one result of a query. Value holds its time, and its value as text.
type series struct {
	Labels map[string]string `json:"metric"`
	Value  [2]any            `json:"value"`
}

func (p *prometheus) query(expression string, at time.Time) ([]series, error) {
	query := url.Values{"query": {expression}, "time": {at.Format(time.RFC3339Nano)}}
	status, body, err := fetch(p.run.ctx, http.DefaultClient, http.MethodGet, p.url+"/api/v1/query?"+query.Encode(), nil, nil)
	var response struct {
		Data struct {
			Result []series `json:"result"`
		} `json:"data"`
	}
	if err != nil || status != http.StatusOK || json.Unmarshal(body, &response) != nil {
		return nil, errors.Join(err, fmt.Errorf("asking Prometheus for %s gave status %d: %.200s", expression, status, body))
	}
	return response.Data.Result, nil
}

// value returns the result of a query that has exactly one.
func (p *prometheus) value(expression string, at time.Time) (float64, error) {
	found, err := p.query(expression, at)
	if err != nil || len(found) != 1 {
		return 0, errors.Join(err, fmt.Errorf("%s has %d results instead of one", expression, len(found)))
	}
	return strconv.ParseFloat(fmt.Sprint(found[0].Value[1]), 64)
}

// fired returns the names of the alerts of a severity that have fired within a period.
func (p *prometheus) fired(severity string, within time.Duration) (names []string, _ error) {
	found, err := p.query(fmt.Sprintf(`count by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=%q}[%.0fs]))`, severity, within.Seconds()), time.Now())
	for _, s := range found {
		names = append(names, s.Labels["alertname"])
	}
	return names, err
}
