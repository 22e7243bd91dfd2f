package report

import (
	"encoding/csv"
	"io"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// Export streams findings as CSV, outside a report. Text is guarded against spreadsheet formulas.
type Export struct {
	csv   *csv.Writer
	cells func(reconcile.Finding) []cell
}

// ExportFindings starts an export with the columns of exceptions.csv.
func ExportFindings(w io.Writer, asOf invoice.Date) *Export {
	return newExport(w, exceptionHeader(), func(f reconcile.Finding) []cell { return exceptionCells(f, Parameters{AsOf: asOf}) })
}

// ExportDisputes starts a dispute file. It leaves out findings that are not ready to send. Give it
// the findings of one carrier account.
func ExportDisputes(w io.Writer) *Export {
	c := claims{parameters: Parameters{Zone: time.UTC}}
	return newExport(w, claimHeader, func(f reconcile.Finding) []cell {
		if !isClaim(f) {
			return nil
		}
		return c.cells(f)
	})
}

func newExport(w io.Writer, header []string, cells func(reconcile.Finding) []cell) *Export {
	e := &Export{csv: csv.NewWriter(w), cells: cells}
	_ = e.csv.Write(header) // Flush reports the error.
	return e
}

// Add writes a finding.
func (e *Export) Add(f reconcile.Finding) error {
	if cells := e.cells(f); cells != nil {
		return e.csv.Write(row(cells))
	}
	return nil
}

// Flush ends the export.
func (e *Export) Flush() error {
	e.csv.Flush()
	return e.csv.Error()
}
