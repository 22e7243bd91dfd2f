package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"waybill/internal/platform/command"
)

// part is a piece of the benchmark that can be run alone.
type part struct {
	name     string
	run      func(*run) error
	workload workload
}

// selectedBy reports whether a name of --only is the part's own or its group's.
func (p part) selectedBy(name string) bool {
	return p.name == name || strings.HasPrefix(p.name, name+"/")
}

// parts are all of them, in their order.
var parts = []part{
	{"latency/usps", (*run).latency, usps},
	{"latency/easypost", (*run).latency, easypost},
	{"latency/dbos", (*run).dbosLatency, realistic},
	{"usps/capacity", (*run).adapter, usps},
	{"usps/peak", (*run).peak, usps},
	{"easypost/capacity", (*run).adapter, easypost},
	{"easypost/peak", (*run).peak, easypost},
	{"easypost/release", (*run).release, easypost},
	{"history/archive", (*run).archive, usps},
	{"history/growth", (*run).history, usps},
	{"capacity", (*run).capacity, realistic},
	{"rivals", (*run).rivals, realistic},
	{"peak", (*run).peak, realistic},
	{"backlog", (*run).backlog, realistic},
	{"two-step", (*run).twoStep, realistic},
	{"kafka", (*run).kafka, realistic},
	{"objects", (*run).objects, realistic},
	{"large", (*run).large, realistic},
	{"tracing", (*run).tracing, light},
	{"repeats", (*run).repeats, light},
	{"waiting", (*run).waiting, light},
	{"takeover", (*run).takeover, light},
	{"growth", (*run).growth, light},
	{"console", (*run).console, realistic},
	{"tracking", (*run).tracking, usps},
	{"print", (*run).print, realistic},
	{"grpc", (*run).grpc, light},
	{"dispatch/wave", (*run).wave, light},
	{"dispatch/cheapest", (*run).cheapest, light},
	{"dispatch/limit", (*run).spendLimit, light},
	{"dispatch/unreadable", (*run).unreadable, light},
	{"dispatch/writes", (*run).writes, light},
	{"dispatch/held", (*run).held, light},
	{"against", (*run).against, light},
}

// run is one run of the benchmark.
type run struct {
	ctx      context.Context //nolint:containedctx // Everything here ends with it.
	settings settings
	out      io.Writer
	dir      string // of the results
	report   report
	workload workload
}

// Run runs the parts that were asked for, and writes the report.
func (s settings) Run(p *command.Process) error {
	r := &run{ctx: p.Ctx, settings: s, out: p.Stdout, dir: s.Out, report: report{Timelines: map[string][]second{}}}
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return fmt.Errorf("making a folder for the results: %w", err)
	}
	defer goFirstUntilEnd()()
	defer keepHugePagesUntilEnd()()
	if err := r.describe(); err != nil {
		return err
	}

	var failed error
	for _, part := range s.chosen() {
		r.report.part, r.workload = part.name, part.workload
		began := time.Now()
		if err := part.run(r); err != nil {
			failed = fmt.Errorf("%s: %w", part.name, err)
			break
		}
		fmt.Fprintf(r.out, "%s took %s\n", part.name, time.Since(began).Round(time.Second))
	}
	return errors.Join(failed, r.report.write(r.out, r.dir))
}

func (s settings) chosen() []part {
	var chosen []part
	for _, p := range parts {
		if slices.ContainsFunc(s.Only, p.selectedBy) || len(s.Only) == 0 && p.name != "against" {
			chosen = append(chosen, p)
		}
	}
	return chosen
}
