package reconcile

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"waybill/carrier/invoice"
)

// Digest identifies a finding's amounts and severity, so that a decision can say what its user saw.
func (f Finding) Digest() string {
	sum := sha256.Sum256(fmt.Appendln(nil, f.Stake(), f.Billed.Cents, f.Expected, f.Tax, f.Credited))
	return fmt.Sprintf("%x", sum[:8])
}

// Name names a finding in a message. It adds the parcel or charge and the invoice, because lists and forms show those instead of the id.
func (f Finding) Name() string {
	var about []string
	if f.TrackingNo != "" {
		about = append(about, f.TrackingNo)
	} else if f.Text != "" {
		about = append(about, fmt.Sprintf("%q", f.Text))
	}
	if f.InvoiceNo != "" {
		about = append(about, "on invoice "+f.InvoiceNo)
	}
	if about == nil {
		return "finding " + f.ID
	}
	return "finding " + f.ID + " (" + strings.Join(about, " ") + ")"
}

// PrintedLineNo returns a line number if the carrier knows it, and otherwise "". In a mapped file without line numbers, a line is
// identified by its kind, which means nothing to a reader.
func PrintedLineNo(lineNo string) string {
	row, _, _ := strings.Cut(lineNo, ":")
	if _, isKind := invoice.ParseKind(row); isKind {
		return ""
	}
	return lineNo
}
