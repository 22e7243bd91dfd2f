package reconcile

import (
	"strconv"

	"waybill/carrier/invoice"
)

// Input is a file that a run for a carrier reads. What is found in it is named by all three: two carriers'
// files may bear one name, and next month's file the name of this month's.
type Input struct {
	Carrier string
	Name    string
	// SHA256 is the file's content; empty for one that could not be looked at.
	SHA256 string
}

// Unread is the finding for a file that cannot be read as a whole.
func (i Input) Unread(e *invoice.FileError) Finding {
	kind := FileUnreadable
	if e.Fault == invoice.ColumnMissing {
		kind = ColumnMissing
	}
	return i.finding(kind, invoice.Rejection{Fault: e.Fault, Advice: e.Advice})
}

// Rejected is the finding for a row of the file that is no line.
func (i Input) Rejected(r invoice.Rejection) Finding {
	kind := RowRejected
	if r.Fault == invoice.IDCorrupted {
		kind = IDCorrupted
	}
	return i.finding(kind, r, strconv.Itoa(r.Source.Row))
}

// finding describes a fault of the file. Its id is made of the file's identity, followed by idParts.
func (i Input) finding(kind Kind, r invoice.Rejection, idParts ...string) Finding {
	r.Source.File = i.Name
	return Finding{
		ID:       findingID(kind, append([]string{i.Carrier, i.Name, i.SHA256}, idParts...)...),
		Kind:     kind,
		Severity: Error,
		Why:      Reason(r.Fault),
		Carrier:  i.Carrier,
		Advice:   r.Advice,
		Content:  i.content(),
		Source:   r.Source,
	}
}

// content is the start of the file's SHA-256, 0 for none: enough to know the file by.
func (i Input) content() int64 {
	const digits = 16
	n, _ := strconv.ParseUint(i.SHA256[:min(digits, len(i.SHA256))], 16, 64)
	return int64(n) //nolint:gosec // G115: bits, not a number.
}
