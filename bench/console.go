package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// consolePages are the measured pages. The searches lead to an order's page.
var consolePages = []string{
	"/", "/?period=month", "/orders", "/orders?view=waiting", "/orders?view=unsuccessful",
	"/orders?q=1000000177", "/orders?q=T1000000177", "/doubt", "/findings", "/invoices", "/runs", "/webhooks", "/audit",
}

// console times the console's pages on a history and on a tenth of it, then measures what browsing
// costs purchases.
func (r *run) console() error {
	return r.on("console", nil, func(s *stack) error {
		if err := s.startAPI(map[string]string{"WAYBILL_CONSOLE": "true"}); err != nil {
			return err
		}
		b, err := s.openConsole()
		if err != nil {
			return err
		}
		var medians [2][]float64
		sizes := []int64{0, r.settings.Labels / 10, r.settings.Labels}
		for i := range medians {
			if err := s.fillHistory(sizes[i]+1, sizes[i+1]); err != nil {
				return err
			}
			if medians[i], err = b.timePages(r.ctx); err != nil {
				return err
			}
		}
		var worst float64
		for i, page := range consolePages {
			fmt.Fprintf(r.out, "%-28s %6.1f ms, then %6.1f ms\n", page, medians[0][i], medians[1][i])
			worst = max(worst, medians[1][i]/medians[0][i])
		}
		r.report.add(
			figure{What: "labels stored", Value: float64(r.settings.Labels)},
			figure{What: "slowest page, p50", Value: slices.Max(medians[1]), Unit: "ms"},
			figure{What: "page time against a tenth of the labels, worst page", Value: worst, Below: 2},
		)
		return s.buyWhileBrowsing(b)
	})
}

// buyWhileBrowsing alternates bursts with and without a user who loads a page every second. An idle
// console loads one every 30 seconds.
func (s *stack) buyWhileBrowsing(b browser) error {
	if err := s.startWorker(nil); err != nil {
		return err
	}
	bought, cpu := map[bool]float64{}, map[bool]float64{}
	for _, open := range []bool{false, true, true, false, false, true} {
		ctx, stop := context.WithCancel(s.run.ctx)
		var browsing sync.WaitGroup
		var browseErr error
		if open {
			browsing.Go(func() { browseErr = b.browse(ctx) })
		}
		w, err := s.burst(time.Second) // Buying these orders takes several seconds.
		stop()
		browsing.Wait()
		if err := errors.Join(err, browseErr); err != nil {
			return err
		}
		bought[open] += w.bought
		cpu[open] += w.processor()
	}
	s.run.report.add(
		figure{What: "bought with a page load each second, against none", Value: bought[true] / bought[false], AtLeast: .95},
		figure{What: "CPU time per label with it, against without", Value: cpu[true] / cpu[false], Below: 1.05},
	)
	return nil
}

// browser is a signed-in console user.
type browser struct {
	client *http.Client
	url    string
}

func (s *stack) openConsole() (browser, error) {
	key, err := s.operate("keys", "create", "--caller", "staff", "--scopes", "operator,finance:read,finance:write")
	if err != nil {
		return browser{}, err
	}
	jar, _ := cookiejar.New(nil) // It never fails.
	b := browser{client: &http.Client{Jar: jar}, url: s.api.url + "/console"}
	return b, b.load(s.run.ctx, http.MethodPost, "/sign-in", url.Values{"key": {key}})
}

func (b browser) load(ctx context.Context, method, page string, form url.Values) error {
	req, err := http.NewRequestWithContext(ctx, method, b.url+page, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Origin", "http://"+req.Host)
	resp, err := b.client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if at := resp.Request.URL; resp.StatusCode != http.StatusOK || at.Path == "/console/sign-in" || at.Query().Has("q") {
		return fmt.Errorf("console page %s ended at %s with status %d", page, at.Path, resp.StatusCode)
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

// timePages returns each page's median time in milliseconds.
func (b browser) timePages(ctx context.Context) (medians []float64, err error) {
	const samples = 31
	took := make([][samples]float64, len(consolePages))
	for n := range samples {
		for i, page := range consolePages {
			began := time.Now()
			if err := b.load(ctx, http.MethodGet, page, nil); err != nil {
				return nil, err
			}
			took[i][n] = time.Since(began).Seconds() * 1000
		}
	}
	for _, page := range took {
		slices.Sort(page[:])
		medians = append(medians, page[samples/2])
	}
	return medians, nil
}

func (b browser) browse(ctx context.Context) error {
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
		if err := b.load(ctx, http.MethodGet, consolePages[n%len(consolePages)], nil); err != nil && ctx.Err() == nil {
			return err
		}
	}
}
