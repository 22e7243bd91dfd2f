package main

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/test/rig"
)

const (
	// labelCents is what the stand-in charges for every label.
	labelCents = 795

	// overchargeCents is far above a label's allowance.
	overchargeCents = 4000

	// plantsPerKind is how many errors of each kind the invoice has.
	plantsPerKind = 3
)

// invoiceLine is a freight charge.
type invoiceLine struct {
	trackingNo string
	cents      int
}

// finding is what the report must say about a parcel.
type finding struct{ kind, trackingNo string }

// plantErrors returns an invoice for the parcels, and the findings that its errors must cause.
func plantErrors(parcels []string) (lines []invoiceLine, want []finding) {
	for _, number := range parcels {
		lines = append(lines, invoiceLine{number, labelCents})
	}
	step := len(parcels) / (2 * plantsPerKind)
	for n := range plantsPerKind {
		twice, dear, unknown := parcels[2*n*step], (2*n+1)*step, fmt.Sprintf("94%020d", n)
		lines[dear].cents += overchargeCents
		lines = append(lines, invoiceLine{twice, labelCents}, invoiceLine{unknown, labelCents})
		want = append(want, finding{"possible_duplicate_line", twice}, finding{"over_billed", parcels[dear]}, finding{"billed_no_label", unknown})
	}
	return lines, want
}

func writeInvoice(path string, lines []invoiceLine) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	total := 0
	for _, line := range lines {
		total += line.cents
	}
	out, today := bufio.NewWriter(file), time.Now().UTC().Format(time.DateOnly)
	fmt.Fprintln(out, "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total")
	for n, line := range lines {
		fmt.Fprintf(out, "HOUR-1,%s,sim,1000405525,USD,%d,freight,%s,%d.%02d,%d.%02d\n",
			today, n+1, line.trackingNo, line.cents/100, line.cents%100, total/100, total%100)
	}
	return out.Flush()
}

// night bills the labels sold so far, and then starts the backup and the nightly run together.
func (h *hour) night() ([]figure, error) {
	folder, err := os.MkdirTemp("", "waybill-night")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	lines, want, err := h.bill(folder)
	if err != nil {
		return nil, err
	}
	var (
		backup errgroup.Group
		dumped []figure
	)
	backup.Go(func() (err error) {
		dumped, err = h.dump()
		return err
	})
	reconciled, err := h.reconcile(folder, lines, want)
	err = errors.Join(err, backup.Wait())
	return append(dumped, reconciled...), err
}

// reconcile runs the real nightly command on the folder's invoice, and compares its findings with the planted ones.
func (h *hour) reconcile(folder string, lines int, want []finding) ([]figure, error) {
	config := filepath.Join(folder, "reconcile.yaml")
	carriers, err := filepath.Abs(h.carriersFile())
	if err = errors.Join(err, os.WriteFile(config, fmt.Appendf(nil, "out: reports\ncarriers: %q\nsources:\n  - folder: invoices\n", carriers), 0o600)); err != nil {
		return nil, err
	}
	began, night := time.Now(), h.launcher("reconcile", nil).Command(h.run.ctx, "reconcile", "nightly", "--config", config)
	output, err := night.CombinedOutput()
	if exit, _ := errors.AsType[*exec.ExitError](err); exit == nil || exit.ExitCode() != 1 {
		return nil, errors.Join(err, fmt.Errorf("the run must end with status 1, for findings that need review:\n%s", output))
	}
	figures := []figure{{What: "night: invoice lines", Value: float64(lines)}, took("night: duration", began)}
	if usage, ok := night.ProcessState.SysUsage().(*syscall.Rusage); ok {
		figures = append(figures, figure{What: "night: peak resident memory", Value: float64(usage.Maxrss) / 1e3, Unit: "MB"})
	}
	got, err := readFindings(filepath.Join(folder, "reports"))
	wrong := difference(got, want)
	if len(wrong) > 0 {
		fmt.Fprintf(h.run.out, "findings that are missing or were not planted: %v\n", wrong[:min(len(wrong), 20)])
	}
	return append(figures,
		figure{What: "night: findings that need review", Value: float64(len(got)), AtLeast: float64(len(want)), Count: true},
		figure{What: "night: findings that are missing or were not planted", Value: float64(len(wrong)), Below: 1, Count: true},
	), err
}

// bill writes the invoice into the folder's source, once Waybill has stored every label that is on it.
func (h *hour) bill(folder string) (lines int, want []finding, err error) {
	var parcels []string
	if err := (rig.Wait{Interval: time.Second}).Drain(h.run.ctx, "the carrier has sold enough to plant errors", func() (int, error) {
		err := h.askCarrier("/parcels", &parcels)
		return max(0, 2*plantsPerKind-len(parcels)), err
	}); err != nil {
		return 0, nil, err
	}
	sold := time.Now()
	if err := (rig.Wait{Interval: time.Second}).Drain(h.run.ctx, "the billed labels are stored", func() (open int, err error) {
		err = h.db.QueryRow(h.run.ctx, `SELECT count(*) FROM idempotency_keys WHERE expires_at IS NULL AND created_at < $1`, sold).Scan(&open)
		return open, err
	}); err != nil {
		return 0, nil, err
	}
	invoice, want := plantErrors(parcels)
	if err := os.Mkdir(filepath.Join(folder, "invoices"), 0o700); err != nil {
		return 0, nil, err
	}
	return len(invoice), want, writeInvoice(filepath.Join(folder, "invoices", "hour.csv"), invoice)
}

// readFindings returns the findings of a night's report that are more than informational.
func readFindings(reports string) (found []finding, err error) {
	paths, _ := filepath.Glob(filepath.Join(reports, "*", "sim", "exceptions.csv")) // The pattern is valid.
	if len(paths) != 1 {
		return nil, fmt.Errorf("the night wrote %d reports instead of one", len(paths))
	}
	file, err := os.Open(paths[0])
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("reading the findings: %w", err)
	}
	column := func(name string) int { return slices.Index(rows[0], name) }
	for _, row := range rows[1:] {
		if row[column("severity")] != "info" {
			found = append(found, finding{row[column("kind")], row[column("tracking_no")]})
		}
	}
	return found, nil
}

// difference returns the findings that one list has more often than the other.
func difference(a, b []finding) (wrong []finding) {
	counts := map[finding]int{}
	for _, f := range a {
		counts[f]++
	}
	for _, f := range b {
		counts[f]--
	}
	for f, n := range counts {
		if n != 0 {
			wrong = append(wrong, f)
		}
	}
	return wrong
}
