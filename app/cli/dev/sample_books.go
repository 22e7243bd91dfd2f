package dev

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The sample's two UPS invoices bill these amounts too much for their first labels.
const recoveredCents, disputedCents = 1840, 2615

// configureNightly writes the files of a nightly run, so that the manual's steps for rules and ledger codes work on the sample.
func (s *sample) configureNightly(context.Context) error {
	// UPS bills the sample once a month, so its labels may stay unbilled for longer than the default allows.
	const rules = "carriers:\n  sim:\n    dispute_days: 30\n  ups:\n    dispute_days: 90\n    grace_days: 45\n"
	return errors.Join(
		os.MkdirAll(filepath.Join(s.stack.dir, "invoices"), 0o700),
		os.WriteFile(filepath.Join(s.stack.dir, "rules.yaml"), []byte(rules), 0o600),
		os.WriteFile(filepath.Join(s.stack.dir, "reconcile.yaml"),
			[]byte("out: reports\ncarriers: carriers.generated.yaml\nrules: rules.yaml\nsources:\n  - folder: invoices\n"), 0o600))
}

// checkInvoice reconciles the simulator's invoice, which has planted mistakes that need review.
func (s *sample) checkInvoice(ctx context.Context) error {
	text, err := s.client.invoice(ctx, "neutral", "after_void,double,wrong_amount,adjustment,orphan")
	if err != nil {
		return err
	}
	return s.importInvoice(ctx, "sim", "invoice.csv", text)
}

// keepBooks gives the UPS account two months of history. The first is paid and closed, and its dispute was credited.
// The second is ready to close, with an unpaid invoice and an open dispute.
func (s *sample) keepBooks(ctx context.Context) error {
	const perMonth = 5
	earlier := time.Date(s.now.Year(), s.now.Month()-2, 1, 15, 0, 0, 0, time.UTC)
	later := earlier.AddDate(0, 1, 0)
	var times []time.Time
	for i := range 2 * perMonth {
		times = append(times, earlier.AddDate(0, i/perMonth, 2+i%perMonth*4))
	}
	labels, err := s.backdate(ctx, "ups", "03", 49_001, times)
	if err != nil {
		return err
	}
	first, second := newUPSInvoice(earlier, labels[:perMonth], recoveredCents), newUPSInvoice(later, labels[perMonth:], disputedCents)
	second.add("service_credit", "Billing correction", labels[0], -recoveredCents)
	for _, l := range s.history {
		if l.BoughtAt.Before(second.date) {
			second.add("freight", "Transportation", l, l.CostCents)
		}
	}
	if err := s.disputeInvoice(ctx, first); err != nil {
		return err
	}
	paidOn := first.date.AddDate(0, 0, 3).Format(time.DateOnly)
	if err := s.reconcile(ctx, "payments", "record", first.number, "--amount", dollars(first.total-recoveredCents),
		"--date", paidOn, "--reference", "ACH 8841", "--actor", "sample"); err != nil {
		return err
	}
	if err := s.reconcile(ctx, "close", earlier.Format("2006-01"), "--actor", "sample"); err != nil {
		return err
	}
	return s.disputeInvoice(ctx, second)
}

// disputeInvoice imports an invoice and disputes its overcharge.
func (s *sample) disputeInvoice(ctx context.Context, i *upsInvoice) error {
	if err := s.importInvoice(ctx, "ups", i.number+".csv", i.csv()); err != nil {
		return err
	}
	var finding string
	if err := s.db.QueryRow(ctx, `SELECT finding_id FROM findings WHERE invoice_no = $1 AND state = 'new'`, i.number).Scan(&finding); err != nil {
		return fmt.Errorf("finding the overcharge of invoice %s: %w", i.number, err)
	}
	return s.reconcile(ctx, "findings", "dispute", finding, "--why", "Billed above the quoted rate", "--actor", "sample")
}

func (s *sample) importInvoice(ctx context.Context, account, name string, text []byte) error {
	file, rules := filepath.Join(s.stack.dir, name), filepath.Join(s.stack.dir, "rules.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	return s.reconcile(ctx, "run", "--carrier", account, "--rules", rules,
		"--as-of", time.Now().UTC().Format(time.DateOnly), "--out", filepath.Join(s.stack.dir, "report", account), file)
}

// reconcile runs a command of the reconcile program. Status 1 only means that findings need review.
func (s *sample) reconcile(ctx context.Context, args ...string) error {
	_, status, err := s.stack.run(ctx, "reconcile", args...)
	if err == nil && (status > 1 || status == 1 && args[0] != "run") {
		err = fmt.Errorf("reconcile %s ended with status %d; see reconcile.log in %s", args[0], status, s.stack.dir)
	}
	return err
}

// upsInvoice is an invoice of the sample's UPS account, in the neutral format.
type upsInvoice struct {
	number string
	date   time.Time
	total  int64
	// lines holds the columns that differ between rows.
	lines []string
}

func newUPSInvoice(month time.Time, labels []pastLabel, overchargeCents int64) *upsInvoice {
	i := &upsInvoice{number: month.Format("UPS-2006-01"), date: month.AddDate(0, 0, 23)}
	i.add("freight", "Ground Commercial", labels[0], labels[0].CostCents+overchargeCents)
	for _, l := range labels[1:] {
		i.add("freight", "Ground Commercial", l, l.CostCents)
	}
	return i
}

func (i *upsInvoice) add(kind, description string, l pastLabel, cents int64) {
	i.total += cents
	i.lines = append(i.lines, strings.Join([]string{kind, description, l.TrackingNo, l.BoughtAt.UTC().Format(time.DateOnly), dollars(cents)}, ","))
}

func (i *upsInvoice) csv() []byte {
	text := []byte("invoice_no,invoice_date,carrier,account,currency,invoice_total,line_no,kind,description,tracking_no,ship_date,amount\n")
	for no, line := range i.lines {
		text = fmt.Appendf(text, "%s,%s,ups,%s,USD,%s,%d,%s\n", i.number, i.date.Format(time.DateOnly), upsAccount, dollars(i.total), no+1, line)
	}
	return text
}

func dollars(cents int64) string { return big.NewRat(cents, 100).FloatString(2) }
