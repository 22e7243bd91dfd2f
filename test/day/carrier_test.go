package day

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"waybill/simulator"
	"waybill/test/day/record"
)

// carrier is an account's simulator.
type carrier struct {
	*record.Account
	w   *warehouse
	url string

	// connector is nil if Waybill calls the simulator directly.
	connector *connector

	// faults serialises changes, because several activities may inject faults into one simulator.
	faults sync.Mutex
}

func (w *warehouse) startCarrier(ctx context.Context, a account) (*carrier, error) {
	c := &carrier{w: w, Account: &record.Account{
		Name: a.name, RequestsPerMinute: a.requestsPerMinute, SpendLimit: int64(scaled(a.spendLimit)), UnusedAfterSeconds: a.unusedAfter,
		Blind: a.class == simulator.Blind,
	}}
	p, err := w.start(ctx, a.name, *carriersim,
		"--addr=127.0.0.1:0", "--ledger="+c.file("ledger"), "--request-log="+c.file("requests"),
		"--mode="+string(a.class), "--latency="+a.latency.String(), "--latency-spread="+(a.latency/2).String(),
		"--carrier="+a.name, "--account="+c.number(), fmt.Sprint("--seed=", w.day.Seed))
	if err != nil {
		return nil, err
	}
	c.url = p.URL
	if a.behindConnector {
		return c, c.startConnector(ctx)
	}
	return c, nil
}

// number is the account number on invoices.
func (c *carrier) number() string {
	if c.Name == economy {
		return "740561073"
	}
	return strings.ToUpper(c.Name) + "-1"
}

func (c *carrier) file(kind string) string { return filepath.Join(c.w.dir, c.Name+"-"+kind+".jsonl") }

// inject adds a fault, which takes precedence over those already there.
func (c *carrier) inject(ctx context.Context, rule simulator.Rule) error {
	return c.changeRules(ctx, func(rules []simulator.Rule) []simulator.Rule { return slices.Insert(rules, 0, rule) })
}

func (c *carrier) remove(ctx context.Context, fault simulator.Fault) error {
	return c.changeRules(ctx, func(rules []simulator.Rule) []simulator.Rule {
		return slices.DeleteFunc(rules, func(r simulator.Rule) bool { return r.Fault == fault })
	})
}

func (c *carrier) clear(ctx context.Context) error {
	return c.changeRules(ctx, func([]simulator.Rule) []simulator.Rule { return nil })
}

func (c *carrier) changeRules(ctx context.Context, change func([]simulator.Rule) []simulator.Rule) error {
	return c.changeFaults(ctx, func(f *simulator.Faults) { f.Rules = change(f.Rules) })
}

func (c *carrier) changeFaults(ctx context.Context, change func(*simulator.Faults)) error {
	c.faults.Lock()
	defer c.faults.Unlock()
	var faults simulator.Faults
	if err := c.w.send(ctx, http.MethodGet, c.url+"/_sim/faults", nil, nil).decode(&faults); err != nil {
		return err
	}
	change(&faults)
	return c.w.send(ctx, http.MethodPut, c.url+"/_sim/faults", nil, faults).decode(&faults)
}

// read copies the simulator's files into the record. The activities must have ended.
func (c *carrier) read() error {
	var ledgerErr, requestsErr error
	c.Ledger, ledgerErr = readLines[record.Entry](c.file("ledger"))
	c.Requests, requestsErr = readLines[record.Request](c.file("requests"))
	// A connector serves its declaration itself, so that is no request to the carrier.
	c.Requests = slices.DeleteFunc(c.Requests, func(q record.Request) bool { return q.Route == "GET /declaration" })
	slices.SortStableFunc(c.Requests, func(a, b record.Request) int { return a.At.Compare(b.At) })
	for i, q := range c.Requests { // The promises know only the reference protocol's routes.
		if q.Route == "POST /fedex/ship/v1/shipments" && q.Status == http.StatusOK {
			c.Requests[i].Route, c.Requests[i].Status = record.Purchase, http.StatusCreated
		}
	}
	if err := errors.Join(ledgerErr, requestsErr); err != nil || c.connector == nil {
		return err
	}
	return c.translateRecords()
}

func (c *carrier) readForms(ctx context.Context) error {
	var body struct {
		Forms []record.Form `json:"manifests"`
	}
	err := c.w.send(ctx, http.MethodGet, c.url+"/_sim/manifests", nil, nil).decode(&body)
	c.Forms = body.Forms
	return err
}

// readLines decodes a file of JSON lines, except a last line that is still being written.
func readLines[T any](path string) ([]T, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var values []T
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var v T
		if err := json.Unmarshal(line, &v); err != nil {
			return nil, fmt.Errorf("reading %s: %w", path, err)
		}
		values = append(values, v)
	}
	return values, nil
}
