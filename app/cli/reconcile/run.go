package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"waybill/carrier/invoice"
	"waybill/internal/command"
	"waybill/outbox/settle"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

const readingOptions = "To read a file differently, use --date-order, --decimal-mark, --encoding, --account or --columns."

// Run ingests the files and then evaluates.
func (c *runCommand) Run(p *command.Process, k *kong.Context, x *exit) error {
	return x.with(p.Ctx, c.run(p, k, x))
}

func (c *runCommand) run(process *command.Process, k *kong.Context, x *exit) error {
	run, err := c.plan(givenFlags(k, process.Getenv))
	if err != nil {
		return err
	}
	run.Paths = func() ([]string, error) { return c.expand(process.Stderr) }
	run.Request.Progress, run.Out, run.CheckFiles = report.NewProgress(process.Stderr), c.Out, c.requireRows
	if c.Settle {
		run.Settler = func(keyTTL time.Duration) func(context.Context, settle.Settlement) error {
			return c.Database.settler(keyTTL, process.Stderr)
		}
	}
	err = run.Reconcile(c.Audit.Context(process.Ctx), func(out *report.Report, outcome evaluate.Outcome, warnings []books.Warning) error {
		x.status = out.Result().ExitStatus()
		err := out.Print(process.Stdout)
		printWarnings(process.Stderr, warnings)
		if slices.ContainsFunc(out.InputProblems(), reconcile.Kind.MayBeMisread) {
			fmt.Fprintln(process.Stdout, readingOptions)
		}
		if note := outcome.SharingNote(); note != "" {
			fmt.Fprintln(process.Stdout, note)
		}
		switch {
		case run.Mode == evaluate.Isolated:
			fmt.Fprintln(process.Stdout, "Nothing was stored (--no-store).")
		case c.onlyReads():
			fmt.Fprintln(process.Stdout, "Nothing was stored, because no file was given. To update the findings, add --save.")
		case run.Mode == evaluate.DryRun:
			fmt.Fprintln(process.Stdout, "Nothing was stored, because --as-of is in the future.")
		case outcome.LookBack:
			fmt.Fprintln(process.Stdout, "The files were stored. No finding changed, because a later day has already been reconciled.")
		}
		return err
	})
	if errors.As(err, new(books.FolderError)) {
		return usageError(fmt.Errorf("--out: %w", err))
	}
	return err
}

// requireRows refuses files without rows, and the run if no file is left.
func (c *runCommand) requireRows(files []store.File) error {
	if c.AllowEmpty {
		return nil
	}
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
	return inputError(fmt.Errorf("no invoice could be read, so no report was written:\n%w\n%s", errors.Join(refused...), readingOptions))
}

// expand replaces folders by their files, and sorts by file name. It warns of the subfolders that it leaves out.
func (c *runCommand) expand(warnings io.Writer) ([]string, error) {
	isDir := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.IsDir()
	}
	var paths []string
	for _, arg := range c.Files {
		if !isDir(arg) {
			paths = append(paths, filepath.Clean(arg))
			continue
		}
		entries, err := os.ReadDir(arg)
		if err != nil {
			return nil, inputError(err)
		}
		for _, e := range entries {
			path := filepath.Join(arg, e.Name())
			isPath := func(other string) bool { return filepath.Clean(other) == path }
			switch {
			case !ingest.Wanted(path):
			case !isDir(path):
				paths = append(paths, path)
			case !isPath(c.Out) && !slices.ContainsFunc(c.Files, isPath):
				fmt.Fprintf(warnings, "warning: the subfolder %q was not read. To read it, add it to the command.\n", path)
			}
		}
	}
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(filepath.Base(a), filepath.Base(b)), cmp.Compare(a, b))
	})
	return slices.Compact(paths), nil
}
