package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"waybill/internal/platform/command"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/invoice"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// Run ingests the files and then evaluates.
func (c *runCommand) Run(p *command.Process, k *kong.Context, x *exit) error {
	return x.with(p.Ctx, c.run(p, k, x))
}

func (c *runCommand) run(process *command.Process, k *kong.Context, x *exit) error {
	ctx := c.Audit.Context(process.Ctx)
	p, err := c.plan(givenFlags(k, process.Getenv))
	if err != nil {
		return err
	}
	p.request.Progress = report.NewProgress(process.Stderr)
	session, err := evaluate.Open(ctx, p.database, p.mode)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	names, err := session.Names(ctx)
	if err != nil {
		return err
	}
	p.request.Carrier, p.options.Carrier, p.options.IDs = names.ID(c.Carrier), names.ID(c.Carrier), names.IDs()
	if err := session.Configure(ctx, &p.request, p.settings); err != nil {
		return err
	}
	p.options.Entries = append(p.options.Entries, p.request.Rules.Entry(c.Carrier))
	if c.Settle {
		p.request.Settle = c.Database.settler(p.request.KeyTTL, process.Stderr)
	}
	out, err := p.request.OpenReport(c.Out)
	if err != nil {
		return usageError(fmt.Errorf("--out: %w", err))
	}
	defer func() { _ = out.Close() }()
	if p.request.Files, err = c.ingest(ctx, session.Store, p); err != nil {
		return err
	}
	outcome, err := session.Publish(ctx, p.request, out)
	if err != nil {
		return err
	}
	x.status = out.Result().ExitStatus()
	err = out.Print(process.Stdout)
	switch {
	case p.mode == evaluate.Isolated:
		fmt.Fprintln(process.Stdout, "Nothing was stored (--no-store).")
	case c.onlyReads():
		fmt.Fprintln(process.Stdout, "Nothing was stored, because no file was given. To update the findings, add --save.")
	case p.mode == evaluate.DryRun:
		fmt.Fprintln(process.Stdout, "Nothing was stored, because --as-of is in the future.")
	case outcome.LookBack:
		fmt.Fprintln(process.Stdout, "The files were stored. No finding changed, because a later day has already been reconciled.")
	}
	return err
}

func (c *runCommand) ingest(ctx context.Context, to *store.Store, p plan) (files []store.File, err error) {
	paths, err := expand(c.Files)
	if err != nil {
		return nil, inputError(err)
	}
	if p.options.Entries, err = to.Entries(ctx, p.options.Entries); err != nil {
		return nil, err
	}
	progress := p.request.Progress
	progress.BeginCounting("reading", report.UnknownTotal)
	defer progress.End()
	for _, path := range paths {
		content, err := ingest.OpenFile(path)
		if err != nil {
			files = append(files, store.Failed(filepath.Base(path), err))
			continue
		}
		stored, err := to.Ingest(ctx, store.Ingestion{
			Name: filepath.Base(path), Content: content, Options: p.options, Received: p.request.AsOf, OnLine: func() { progress.Add(1) },
		})
		if _ = content.Close(); err != nil {
			return nil, err
		}
		files = append(files, stored...)
	}
	if c.AllowEmpty {
		return files, nil
	}
	return files, c.requireRows(files)
}

// requireRows refuses files without rows, and the run if no file is left.
func (c *runCommand) requireRows(files []store.File) error {
	if len(files) == 0 {
		return inputError(fmt.Errorf("no invoice file in %s: add one, or use --allow-empty", strings.Join(c.Files, ", ")))
	}
	var refused []error
	for i := range files {
		f := &files[i]
		if f.Refused == nil && f.Lines+f.Rejected+f.Foreign == 0 {
			f.Refused = &invoice.FileError{Fault: invoice.FileEmpty, Advice: "the file has no rows below its header: use --allow-empty if that is normal"}
		}
		if f.Refused != nil {
			refused = append(refused, fmt.Errorf("%s: %w", f.Name, f.Refused))
		}
	}
	if len(refused) < len(files) {
		return nil
	}
	return inputError(fmt.Errorf("no invoice could be read, so no report was written:\n%w", errors.Join(refused...)))
}

// expand replaces folders by their files, and sorts by file name.
func expand(args []string) ([]string, error) {
	isDir := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.IsDir()
	}
	var paths []string
	for _, arg := range args {
		if !isDir(arg) {
			paths = append(paths, filepath.Clean(arg))
			continue
		}
		entries, err := os.ReadDir(arg)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if path := filepath.Join(arg, e.Name()); ingest.Wanted(path) && !isDir(path) {
				paths = append(paths, path)
			}
		}
	}
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(filepath.Base(a), filepath.Base(b)), cmp.Compare(a, b))
	})
	return slices.Compact(paths), nil
}
