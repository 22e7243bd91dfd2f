package reconcile

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier/invoice"
)

// Copy is one invoice, or one day of a feed, as one file states it.
type Copy struct {
	Invoice
	ID, FileID int64
	File       string
	Origin     invoice.Origin
	Received   invoice.Date

	// Content names this version in findings and decisions. It survives a new reading of the file.
	Content int64
	// Fingerprint is equal for copies that differ only in spelling or in optional lines. It is 0 if unknown.
	Fingerprint int64
	// Preferred is true for the version that was in use when the database was upgraded.
	Preferred bool
	// Due is the earliest due date that its lines state, or 0.
	Due invoice.Date
	// Reader is the version of the reader that classified its lines.
	Reader string

	// Summary is [invoice.Line.Summary]. ParcelDigest is the stored [Copy.DigestParcels], or 0 if it is unknown.
	Summary      bool
	ParcelDigest int64
	parcels      parcelSums
}

// NewCopy returns an empty copy of the invoice that a line belongs to.
func NewCopy(l invoice.Line) *Copy {
	return &Copy{Origin: l.Origin, Summary: l.Summary, Invoice: Invoice{
		InvoiceKey: keyOf(l), Date: l.InvoiceDate, StatedCents: l.StatedCents, Unstated: l.Unstated, Digests: []int64{0},
	}}
}

// Add counts a line.
func (c *Copy) Add(l invoice.Line) {
	c.Contradicts = c.Contradicts || c.StatedCents != l.StatedCents || c.Unstated != l.Unstated
	c.Date = min(c.Date, l.InvoiceDate)
	c.Due = min(cmp.Or(c.Due, l.DueDate), cmp.Or(l.DueDate, c.Due))
	if l.Informative {
		c.Informative.add(l.Amount.Cents)
	} else {
		c.Lines.add(l.Amount.Cents)
	}
	c.parcels.add(l)
	c.Digests[0] += int64(digest(l)) //nolint:gosec // G115: a hash.
	if l.Optional {
		return
	}
	l.Account, l.InvoiceNo, l.OriginalInvoiceNo, l.LineNo, l.Text = "", "", "", "", ""
	l.TrackingNo, l.MasterTrackingNo, l.OriginalTrackingNo = bare(l.TrackingNo), bare(l.MasterTrackingNo), bare(l.OriginalTrackingNo)
	c.Fingerprint += int64(digest(l)) //nolint:gosec // G115: a hash.
}

// repeats reports whether c adds nothing to other. Parts and feeds must match exactly, because only
// the line number may distinguish two equal charges.
func (c *Copy) repeats(other *Copy) bool {
	return len(c.Digests) == 1 && slices.Contains(other.Digests, c.Digests[0]) ||
		c.sameRows(other) && (c.count() < other.count() || c.Lines == other.Lines && c.Informative == other.Informative && c.footed().Foots())
}

func (c *Copy) sameRows(other *Copy) bool {
	return c.Origin == "" && c.Fingerprint != 0 && c.Fingerprint == other.Fingerprint
}

func (c *Copy) count() int64 { return c.Lines.Count + c.Informative.Count }

// Counted returns the lines that count, which include the informative ones if the stated total needs them.
func (c *Copy) Counted() Sum { return c.footed().Lines }

// compare orders copies by content alone, with the best spelling of the identifiers first.
func (c *Copy) compare(o *Copy) int {
	zeros := func(id string) int { return len(id) - len(strings.TrimLeft(id, "0")) }
	return cmp.Or(trueFirst(c.Preferred, o.Preferred),
		cmp.Compare(zeros(o.InvoiceNo)+zeros(o.Account), zeros(c.InvoiceNo)+zeros(c.Account)),
		cmp.Compare(len(c.InvoiceNo+c.Account), len(o.InvoiceNo+o.Account)),
		c.InvoiceKey.compare(o.InvoiceKey), cmp.Compare(c.Content, o.Content), cmp.Compare(c.ID, o.ID))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// Canonical returns the key under which all spellings of an invoice are equal.
func (k InvoiceKey) Canonical() InvoiceKey {
	k.Account, k.InvoiceNo = bare(k.Account), bare(k.InvoiceNo)
	return k
}

// digest tells a line's content, wherever it was read. Digests of an invoice's lines are added up, so
// that their order plays no part.
func digest(l invoice.Line) uint64 {
	if strings.HasPrefix(l.Reference, "WBX") || strings.HasPrefix(l.Reference, "WBY") {
		l.Reference = "" // Stored digests were computed without these forms of reference.
	}
	h := make([]byte, 0, 512)
	for _, text := range []string{
		l.Carrier, l.Account, l.InvoiceNo, l.OriginalInvoiceNo, l.LineNo, string(l.Kind), l.TrackingNo,
		l.MasterTrackingNo, l.OriginalTrackingNo, l.Reference, l.Text, l.Amount.Currency,
	} {
		h = strconv.AppendInt(h, int64(len(text)), 10)
		h = append(append(h, ':'), text...)
	}
	for _, n := range []int64{int64(l.InvoiceDate), int64(l.ShipDate), l.Amount.Cents, l.StatedCents} {
		h = append(strconv.AppendInt(h, n, 10), ',')
	}
	for _, b := range []bool{l.Correction, l.Informative, l.Unstated} {
		h = strconv.AppendBool(h, b)
	}
	sum := sha256.Sum256(h)
	return binary.BigEndian.Uint64(sum[:])
}
