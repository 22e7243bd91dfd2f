package main

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"waybill/test/rig"
)

func took(what string, began time.Time) figure {
	return figure{What: what, Value: time.Since(began).Seconds(), Unit: "s"}
}

func (h *hour) replaceWorkerOnce() ([]figure, error) { return h.replaceWorker(h.run.hourLease()) }

var lastOfWave = regexp.MustCompile(`name="last"[^>]* value="(\d+)"`)

// printConsoleWave prints a wave as a supervisor does, who looks at the overview first and at End of day afterwards.
func (h *hour) printConsoleWave() ([]figure, error) {
	ctx := h.run.ctx
	key, err := h.operate("keys", "create", "--caller", "supervisor", "--scopes", "operator")
	if err != nil {
		return nil, err
	}
	b, err := h.openConsole(key)
	if err != nil {
		return nil, err
	}
	var figures []figure
	for _, page := range []string{"/", "/waves", "/manifests"} {
		began := time.Now()
		if err := b.open(ctx, page); err != nil {
			return nil, err
		}
		figures = append(figures, took("console page "+page, began))
	}
	began := time.Now()
	page, err := b.load(ctx, http.MethodPost, "/waves", url.Values{"csrf": {b.csrf}, "nonce": {"take"}, "format": {"pdf"}, "dpi": {"0"}})
	last := lastOfWave.FindSubmatch(page)
	if last == nil {
		return nil, fmt.Errorf("no wave was created: %w", err)
	}
	pdf, err := b.load(ctx, http.MethodPost, "/waves/1", url.Values{
		"csrf": {b.csrf}, "nonce": {"print"}, "first": {"1"}, "last": {string(last[1])},
		"reprint": {"1"}, // The stand-in reports a scan at the first check, which may come while the wave prints.
	})
	return append(figures, took("wave: created and downloaded", began), figure{
		What: "wave: labels", Value: float64(bytes.Count(pdf, []byte("/Subtype/Image"))), AtLeast: sized[float64](h.run, .9*waveLabels, 1), Count: true,
	}), err
}

// closeManifest creates a manifest of the oldest ship date, and repeats the request until the carrier has made its form.
func (h *hour) closeManifest() ([]figure, error) {
	ctx := h.run.ctx
	var request []byte
	if err := h.db.QueryRow(ctx, `
		SELECT json_build_object('ship_date', request ->> 'ship_date') FROM label_intents ORDER BY intent_id LIMIT 1`).Scan(&request); err != nil {
		return nil, fmt.Errorf("reading the first ship date: %w", err)
	}
	header := http.Header{
		"Authorization": {"Bearer " + h.key}, "Content-Type": {"application/json"}, "Idempotency-Key": {"end-of-day"}, "Prefer": {"wait=20"},
	}
	began := time.Now()
	var manifest struct {
		State  string `json:"state"`
		Labels int    `json:"label_count"`
	}
	err := rig.Wait{Interval: time.Second}.Drain(ctx, "the manifest is finished", func() (int, error) {
		status, body, err := fetch(ctx, http.DefaultClient, http.MethodPost, h.api.URL+"/v1/manifests", header, request)
		switch {
		case err != nil:
			return 0, err
		case status == http.StatusAccepted, status == http.StatusServiceUnavailable:
			return 1, nil
		case json.Unmarshal(body, &manifest) != nil || manifest.State != "created":
			return 0, fmt.Errorf("the API responded with status %d: %.300s", status, body)
		}
		return 0, nil
	})
	return []figure{took("manifest: created and accepted", began), {What: "manifest: labels", Value: float64(manifest.Labels), AtLeast: 1, Count: true}}, err
}

// byteCounter discards what it is given.
type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

// dump takes a logical backup. It neither compresses nor stores the result, because another machine would do that.
func (h *hour) dump() ([]figure, error) {
	var size byteCounter
	var problems strings.Builder
	cmd := exec.CommandContext(h.run.ctx, h.cluster.Program("pg_dump"), "--format=custom", "--compress=0", h.cluster.URL("postgres"))
	cmd.Stdout, cmd.Stderr = &size, &problems
	began := time.Now()
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("running pg_dump: %w: %s", err, &problems)
	}
	return []figure{took("pg_dump: duration", began), {What: "pg_dump: size", Value: float64(size) / 1e6, Unit: "MB"}}, nil
}
