package day

import (
	"context"
	"encoding/csv"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// billingErrors are planted in the accounts' invoices. Reconciliation must hold or accrue them.
var billingErrors = map[string]string{postal: "double,wrong_amount", budget: "orphan", prepaid: "unbilled"}

const reconcileConfig = `out: reports
carriers: carriers.yaml
rules: rules.yaml
settle: true
sources:
  - folder: invoices
`

// reconcileInvoices fetches every carrier's invoice and runs the nightly reconciliation.
func (w *warehouse) reconcileInvoices(ctx context.Context) error {
	settings := reconcileConfig
	for name, c := range w.carriers {
		if c.connector != nil {
			source, err := c.saveConnectorInvoice(ctx)
			if err != nil {
				return err
			}
			settings += source
			continue
		}
		r := w.send(ctx, http.MethodGet, c.url+"/_sim/invoice?plant="+billingErrors[name], nil, nil)
		if r.err != nil || r.status != http.StatusOK {
			return r.decode(nil)
		}
		if err := os.WriteFile(filepath.Join(w.dir, "invoices", name+".csv"), r.body, 0o600); err != nil {
			return err
		}
	}
	// The default allowance would approve the planted overcharge, and the books must equal the ledgers to the cent.
	rules := "carriers:\n"
	for name := range w.carriers {
		rules += "  " + name + ": {tolerances: {total: {}, price: {}}}\n"
	}
	if err := os.WriteFile(filepath.Join(w.dir, "rules.yaml"), []byte(rules), 0o600); err != nil {
		return err
	}
	config := filepath.Join(w.dir, "reconcile.yaml")
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		return err
	}
	return w.reconcile(ctx, "nightly", "--config", config)
}

// reconcile accepts exit status 1, which means that findings need review.
func (w *warehouse) reconcile(ctx context.Context, args ...string) error {
	_, err := w.build.Run(ctx, "reconcile", args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return nil
	}
	return err
}

// readBooks reports on each account's stored invoices and labels, as finance does at the end of a month.
func (w *warehouse) readBooks(ctx context.Context) error {
	for name, c := range w.carriers {
		dir := filepath.Join(w.dir, "books", name)
		today := time.Now().UTC().Format(time.DateOnly)
		if err := w.reconcile(ctx, "run", "--carrier", name, "--as-of", today, "--allow-empty", "--out", dir); err != nil {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, "summary.json"))
		if err != nil {
			return err
		}
		type money struct {
			Minor int64 `json:"minor"`
		}
		var report struct {
			Invoices []struct {
				Pay  money `json:"pay"`
				Hold money `json:"hold"`
			} `json:"invoices"`
		}
		if err := json.Unmarshal(text, &report); err != nil {
			return err
		}
		for _, invoice := range report.Invoices {
			c.Books.Approved += invoice.Pay.Minor
			c.Books.Held += invoice.Hold.Minor
		}
		if c.Books.Accrued, err = sumAccruals(filepath.Join(dir, "accruals.csv")); err != nil {
			return err
		}
	}
	return nil
}

func sumAccruals(path string) (cents int64, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		return 0, fmt.Errorf("reading %s: %w", path, err)
	}
	column := slices.Index(rows[0], "accrual")
	for _, row := range rows[1:] {
		n, err := strconv.ParseInt(strings.Replace(row[column], ".", "", 1), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("reading %s: %w", path, err)
		}
		cents += n
	}
	return cents, nil
}
