// Package nightly collects invoice files from all sources, evaluates every carrier and sends one summary.
package nightly

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/dbconn"
	"waybill/outbox/settle"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// auditActor is the audit log's name for a nightly run.
const auditActor = "nightly"

// Night configures one nightly run.
type Night struct {
	Config   *Config
	Database *pgx.ConnConfig
	AsOf     invoice.Date
	KeyTTL   time.Duration
	// Full examines all history instead of what changed.
	Full   bool
	Getenv func(string) string
	// Settle settles in-doubt intents, if the configuration allows it.
	Settle func(context.Context, settle.Settlement) error
	// Progress is optional.
	Progress *report.Progress
	// RangeRows is the [evaluate.Request.RangeRows] of every evaluation.
	RangeRows int64
	// QuietTime is how long a file must have been unchanged before it is read.
	QuietTime time.Duration
}

// Run collects files, evaluates each carrier and sends the summary. It continues after a source or a carrier fails.
// Failures are listed in the summary, and also returned.
//
// While the database may be a copy or a restore, Run sends nothing, writes its reports to a separate folder, and fails.
func (n Night) Run(ctx context.Context) (*Summary, error) {
	s := &Summary{AsOf: n.AsOf.String(), newFiles: make(map[string]bool)}
	inQuestion, err := n.question(ctx)
	if inQuestion != "" {
		n.Config = n.Config.unconfirmed()
	}
	n.removeAbandonedReports()
	if err == nil {
		err = n.reconcile(audit.WithDefaultActor(ctx, auditActor), s)
	}
	s.fail(err)
	if inQuestion != "" {
		s.fail(fmt.Errorf("the database may be a copy or a restore, so no summary was sent and the reports are in %s: %s", n.dir(), inQuestion))
	}
	s.fail(s.write(n.dir()))
	if ctx.Err() == nil && inQuestion == "" {
		s.fail(n.Config.Notify.Send(ctx, n.Getenv, s.message()))
		s.fail(n.markReported(ctx, s))
	}
	return s, s.err
}

// markReported comes last, so that the next summary counts the files of a night that is killed.
func (n Night) markReported(ctx context.Context, s *Summary) error {
	if len(s.newFiles) == 0 {
		return nil
	}
	return n.withSession(ctx, func(session *evaluate.Session) error {
		return session.MarkReported(ctx, slices.Collect(maps.Keys(s.newFiles)))
	})
}

// removeAbandonedReports deletes the temporary files that killed nights have left in the reports of any day.
func (n Night) removeAbandonedReports() {
	files, _ := fs.Glob(os.DirFS(n.Config.Out), "????-??-??/*/.*") // The pattern is valid, and Glob ignores other errors.
	for _, file := range files {
		report.RemoveAbandoned(filepath.Join(n.Config.Out, filepath.Dir(file)))
	}
}

func (n Night) dir() string { return filepath.Join(n.Config.Out, n.AsOf.String()) }

func (n Night) withSession(ctx context.Context, do func(*evaluate.Session) error) error {
	session, err := evaluate.Open(ctx, n.Database, evaluate.Keep)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	return do(session)
}

// reconcile has one session open at a time, because a small server has few connections to spare.
func (n Night) reconcile(ctx context.Context, s *Summary) error {
	if n.Config.since > n.AsOf+366 {
		return fmt.Errorf("since is %s, which is more than a year ahead and would approve every unknown parcel: correct it in reconcile.yaml", n.Config.since)
	}
	var entries []ingest.Entry
	err := n.withSession(ctx, func(session *evaluate.Session) error {
		history, err := session.Names(ctx)
		if err != nil {
			return err
		}
		n.Config = n.Config.byID(history)
		if entries, err = session.Entries(ctx, n.Config.entries); err != nil {
			return err
		}
		s.fail(session.Skip(ctx, n.Config.Skip))
		return nil
	})
	if err != nil {
		return err
	}
	var collected []collection
	for _, from := range n.Config.Sources {
		from.options.Entries = entries
		c := n.collect(ctx, from)
		collected = append(collected, c)
		s.addSource(c)
	}
	var names []string
	err = n.withSession(ctx, func(session *evaluate.Session) (err error) {
		names, err = session.Carriers(ctx)
		return err
	})
	if err != nil {
		return err
	}
	for _, e := range entries {
		names = append(names, e.Name)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if slices.Contains(n.Config.Skip, name) {
			continue
		}
		if err := n.evaluate(ctx, name, collected, s); err != nil {
			s.fail(fmt.Errorf("%s: %w", name, err))
		}
	}
	return n.withSession(ctx, func(session *evaluate.Session) error {
		exposures, err := session.Exposures(ctx)
		s.addExposures(exposures)
		s.fail(err)
		review, err := session.Review(ctx, store.FindingFilter{})
		s.addGroups(review)
		return err
	})
}

// busyPatience is how long an account's evaluation waits for another, such as that of an upload in the console.
const busyPatience = 30 * time.Minute

func (n Night) evaluate(ctx context.Context, name string, collected []collection, s *Summary) error {
	r := evaluate.Request{Carrier: name, AsOf: n.AsOf, Incremental: !n.Full, AllRules: n.Config.rules, Progress: n.Progress, RangeRows: n.RangeRows}
	if n.Config.Settle {
		r.Settle = n.Settle
	}
	for _, c := range collected {
		r.Files = append(r.Files, c.filesOf(name)...)
	}
	return n.withSession(ctx, func(session *evaluate.Session) error {
		if err := session.Configure(ctx, &r, n.overrides(name)); err != nil {
			return err
		}
		// The name may come from a file.
		dir := filepath.Join(n.dir(), strings.ReplaceAll(url.PathEscape(name), ".", "%2E"))
		out, err := r.OpenReport(dir)
		if err != nil {
			return err
		}
		defer func() { _ = out.Close() }()
		outcome, err := session.Publish(dbconn.WithLockPatience(ctx, busyPatience), r, out)
		if err == nil {
			s.addCarrier(name, dir, out, outcome)
		}
		return err
	})
}

// overrides returns the settings that the configuration has for a carrier.
func (n Night) overrides(name string) evaluate.Overrides {
	c, o := n.Config, evaluate.Overrides{FromConfig: true, KeyTTL: &n.KeyTTL}
	if rules, listed := c.rules[name]; listed {
		o.Rules = &rules
	}
	if c.Since != "" {
		o.Since = &c.since
	}
	if c.Timezone != "" {
		o.Timezone = &c.Timezone
	}
	return o
}
