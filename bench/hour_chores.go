package main

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"waybill/internal/loop"
	"waybill/test/rig"
)

func took(what string, began time.Time) figure {
	return figure{What: what, Value: time.Since(began).Seconds(), Unit: "s"}
}

func (h *hour) replaceWorkerOnce() ([]figure, error) { return h.replaceWorker(h.run.hourLease()) }

// wavePage captures a wave's number and its size.
var wavePage = regexp.MustCompile(`(?s)<h1>Wave (\d+)</h1>.*name="last" value="(\d+)"`)

const waveTries = 10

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
	// A wave leaves out parcels that have left, and the stand-in scans each at its first check. Checks that were in flight may
	// still spoil the first tries.
	if err := h.askCarrier("/pause-scans", new(any)); err != nil {
		return nil, err
	}
	for try := range waveTries {
		began := time.Now()
		var labels int
		if labels, err = b.printNextWave(ctx, try); err == nil {
			figures = append(figures, took("wave: created and downloaded", began),
				figure{What: "wave: labels", Value: float64(labels), AtLeast: sized[float64](h.run, waveLabels, 1), Count: true})
			break
		}
		err = errors.Join(err, loop.Sleep(ctx, time.Second))
	}
	return figures, errors.Join(err, h.askCarrier("/resume-scans", new(any)))
}

// printNextWave creates a wave of the labels that the caller has fetched, downloads it, and returns the number of its labels.
func (b browser) printNextWave(ctx context.Context, try int) (labels int, err error) {
	nonce := strconv.Itoa(try)
	page, err := b.load(ctx, http.MethodPost, "/waves", url.Values{"csrf": {b.csrf}, "nonce": {nonce}, "format": {"pdf"}, "dpi": {"0"}, "fetched": {"1"}})
	wave := wavePage.FindSubmatch(page)
	if wave == nil {
		return 0, errors.Join(err, errors.New("no wave was created"))
	}
	pdf, err := b.load(ctx, http.MethodPost, "/waves/"+string(wave[1]), url.Values{"csrf": {b.csrf}, "nonce": {nonce}, "first": {"1"}, "last": {string(wave[2])}})
	return bytes.Count(pdf, []byte("/Subtype/Image")), err
}

// closeManifest creates a manifest of the oldest ship date, and repeats the request until the carrier has made its form.
func (h *hour) closeManifest() ([]figure, error) {
	ctx := h.run.ctx
	request, err := h.manifestRequest()
	if err != nil {
		return nil, err
	}
	header := http.Header{
		"Authorization": {"Bearer " + h.key}, "Content-Type": {"application/json"}, "Idempotency-Key": {"end-of-day"}, "Prefer": {"wait=20"},
	}
	began := time.Now()
	var manifest struct {
		State  string `json:"state"`
		Labels int    `json:"label_count"`
	}
	err = rig.Wait{Interval: time.Second}.Drain(ctx, "the manifest is finished", func() (int, error) {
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
