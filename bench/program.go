package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"

	"waybill/internal/daemon"
)

// program is a running program of a stack.
type program struct{ *daemon.Program }

// stop stops the program gracefully, and fails unless it exits with status 0.
func (p *program) stop() error {
	if err := p.Terminate(); err != nil || p.Wait().Success() {
		return err
	}
	return fmt.Errorf("%s failed (%s); see %s", p.Name, p.Wait(), p.LogPath)
}

// metric reads one value of what a service tells its operators.
func (p *program) metric(ctx context.Context, name string) (float64, error) {
	_, text, err := fetch(ctx, http.DefaultClient, http.MethodGet, p.AdminURL+"/metrics", nil, nil)
	if err != nil {
		return 0, fmt.Errorf("reading the metrics of %s: %w", p.Name, err)
	}
	for line := range strings.Lines(string(text)) {
		if value, found := strings.CutPrefix(line, name+" "); found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", p.Name, name)
}

// fetch sends an HTTP request and reads the whole response.
func fetch(ctx context.Context, client *http.Client, method, url string, header http.Header, body []byte) (status int, response []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	maps.Copy(req.Header, header)
	resp, err := client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	response, err = io.ReadAll(resp.Body)
	return resp.StatusCode, response, err
}
