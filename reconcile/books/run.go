package books

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/settle"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// Run is a request to import files and reconcile one account, with a report.
type Run struct {
	Database *pgx.ConnConfig
	Mode     evaluate.Mode
	// Request has the account's name as its Carrier.
	Request evaluate.Request
	// Settings replace the account's saved settings.
	Settings evaluate.Overrides
	Options  ingest.Options
	// Paths lists the files. It is called once the database and the report's folder are open.
	Paths func() ([]string, error)
	// Out is the report's folder.
	Out string
	// CheckFiles may refuse single files, or the run, after the files have been read.
	CheckFiles func([]store.File) error
	// Settler, if set, returns the function that settles the orders which an invoice proves were bought.
	Settler func(keyTTL time.Duration) func(context.Context, settle.Settlement) error
}

// FolderError means that a report's folder cannot be used.
type FolderError struct{ error }

// Reconcile carries out the run, and passes the finished report to present, with the warnings about its amounts to pay.
func (r Run) Reconcile(ctx context.Context, present func(*report.Report, evaluate.Outcome, []Warning) error) error {
	session, err := evaluate.Open(ctx, r.Database, r.Mode)
	if err != nil {
		return err
	}
	defer session.Close(ctx)
	name := r.Request.Carrier
	if r.Request.Carrier, err = session.CarrierID(ctx, name); err != nil {
		return err
	}
	if err := session.Configure(ctx, &r.Request, r.Settings); err != nil {
		return err
	}
	r.Options.Carrier, r.Options.Entries = r.Request.Carrier, append(r.Options.Entries, r.Request.Rules.Entry(name))
	if r.Settler != nil {
		r.Request.Settle = r.Settler(r.Request.KeyTTL)
	}
	out, err := r.Request.OpenReport(r.Out)
	if err != nil {
		return FolderError{err}
	}
	defer func() { _ = out.Close() }()
	if r.Request.Files, err = r.ingest(ctx, session.Store); err != nil {
		return err
	}
	outcome, err := session.Publish(ctx, r.Request, out)
	if err != nil {
		return err
	}
	return present(out, outcome, warningsOf(out.Payment().Warnings))
}

func (r Run) ingest(ctx context.Context, to *store.Store) (files []store.File, err error) {
	paths, pathsErr := r.Paths()
	options, err := withAccounts(ctx, to, r.Options)
	if err := cmp.Or(pathsErr, err); err != nil {
		return nil, err
	}
	progress := r.Request.Progress
	progress.BeginCounting("reading", report.UnknownTotal)
	defer progress.End()
	for _, path := range paths {
		content, err := ingest.OpenFile(path)
		if err != nil {
			files = append(files, store.Failed(filepath.Base(path), err))
			continue
		}
		stored, err := to.Ingest(ctx, store.Ingestion{
			Name: filepath.Base(path), Content: content, Options: options, Received: r.Request.AsOf, OnLine: func() { progress.Add(1) },
		})
		if _ = content.Close(); err != nil {
			return nil, err
		}
		files = append(files, stored...)
	}
	return files, r.CheckFiles(files)
}
