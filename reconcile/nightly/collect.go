package nightly

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/internal/dbconn"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/source"
	"waybill/reconcile/internal/unfinished"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// collection is what one source gave. A failure of the source itself is listed as a failed file.
type collection struct {
	sourceConfig
	files []store.File
	// unreported has the hashes of its new files. They include those that an interrupted night imported.
	unreported []string
	// ignored has the quoted names of the subfolders that were not read.
	ignored []string
}

// collect ingests the source's new and changed files. It has its own connection, which a timeout may break.
func (n Night) collect(ctx context.Context, from sourceConfig) collection {
	ctx, onBytes, cancel := withSourceTimeout(ctx, from.Timeout)
	defer cancel()
	c, place := collection{sourceConfig: from}, from.source.String()
	options := fmt.Sprintf(" %.8x", sha256.Sum256([]byte(from.options.String())))
	cleanupErr := n.removeAbandoned(ctx)
	err := n.withSession(ctx, func(session *evaluate.Session) error {
		seen, err := session.Downloads(ctx, place)
		mapping, mappingErr := session.LastMapping(ctx)
		if err := cmp.Or(err, mappingErr); err != nil {
			return err
		}
		// A file that a column map may repair is read again after a person has mapped any file.
		untilMapped := fmt.Sprintf("%s map %d", options, mapping)
		err = from.source.Each(ctx, n.Getenv, func(f source.File) error {
			key := strconv.Quote(f.Name) // A file name need not be valid text.
			if f.IsDir {
				if ingest.Wanted(f.Name) && !n.Config.uses(filepath.Join(place, f.Name)) {
					c.ignored = append(c.ignored, key)
				}
				return nil
			}
			if !from.wants(f.Name) || f.Version != "" && (seen[key] == f.Version+options || seen[key] == f.Version+untilMapped) {
				return nil
			}
			files, err := n.download(ctx, session.Store, &f, from, onBytes)
			c.files = append(c.files, files...)
			if err != nil || slices.ContainsFunc(files, func(f store.File) bool { return f.Problem() != nil }) {
				return err
			}
			if slices.ContainsFunc(files, func(f store.File) bool { return f.Refused != nil || f.Layout != nil && f.Rejected > 0 }) {
				return session.MarkDownloaded(ctx, place, key, f.Version+untilMapped)
			}
			return session.MarkDownloaded(ctx, place, key, f.Version+options)
		})
		var listErr error
		c.unreported, listErr = session.UnreportedFiles(ctx, place)
		return cmp.Or(err, listErr)
	})
	if timeout, ok := errors.AsType[timeoutError](context.Cause(ctx)); ok && err != nil {
		err = timeout
	}
	if err := cmp.Or(err, cleanupErr); err != nil {
		c.files = append(c.files, store.Failed(place, invoice.Unreadable("the source failed: %s", carrier.Sanitise(err.Error()))))
	}
	return c
}

// removeAbandoned deletes the lines of interrupted imports, whose files may no longer be in any source.
func (n Night) removeAbandoned(ctx context.Context) error {
	conn, _, err := dbconn.Connect(ctx, n.Database)
	if err != nil {
		return err
	}
	defer dbconn.Close(ctx, conn)
	return unfinished.RemoveAll(ctx, conn)
}

// uses reports whether a cleaned path or URL is a source, or the folder for reports.
func (c *Config) uses(place string) bool {
	return place == filepath.Clean(c.Out) ||
		slices.ContainsFunc(c.Sources, func(s sourceConfig) bool { return place == filepath.Clean(s.source.String()) })
}

func (s *sourceConfig) wants(name string) bool {
	matches, _ := filepath.Match(strings.ToLower(cmp.Or(s.Match, "*")), strings.ToLower(filepath.Base(name)))
	return matches && ingest.Wanted(name)
}

func (n Night) download(ctx context.Context, to *store.Store, f *source.File, from sourceConfig, onBytes func(int)) ([]store.File, error) {
	if err := f.Await(ctx, n.QuietTime); err != nil {
		return []store.File{store.Failed(f.Name, err)}, ctx.Err()
	}
	content, err := f.Open()
	if err != nil {
		return []store.File{store.Failed(f.Name, err)}, nil
	}
	defer func() { _ = content.Close() }()
	progress := cmp.Or(n.Progress, new(report.Progress))
	progress.BeginCounting("reading the lines of "+strconv.Quote(f.Name), report.UnknownTotal)
	defer progress.End()
	return to.Ingest(ctx, store.Ingestion{
		Name: f.Name, Content: content, AnySize: true, OnBytes: onBytes, Options: from.options, Received: n.AsOf,
		Source: from.source.String(), OnLine: func() { progress.Add(1) },
	})
}

// filesOf returns the files that concern a carrier. A failure of a shared source concerns all.
func (c collection) filesOf(name string) []store.File {
	return slices.DeleteFunc(slices.Clone(c.files), func(f store.File) bool {
		return f.IDs[name] == 0 && (f.Problem() == nil || cmp.Or(c.Carrier, name) != name)
	})
}
