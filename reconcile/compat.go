package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// SetAside names one file's copy of an invoice that is not judged, because another copy is.
type SetAside struct {
	// File is the number under which the file's lines were taken.
	File int
	InvoiceKey

	// Informative is true where only the copy's informative lines are not judged.
	Informative bool
}

// FileInvoice is an invoice as one file prints it.
type FileInvoice struct {
	File int
	InvoiceKey
}

// Ledger keeps the invoices: it takes every line as it is read, settles which copies of an invoice
// count, and sees every line of those placed once. It holds invoices and no lines.
//
// Deprecated: Use [Resolver], whose result does not depend on the order of files.
type Ledger struct {
	copies   map[FileInvoice]*copied
	invoices map[InvoiceKey]*Invoice
	rounds   map[string]int64
	// accounts are the accounts of invoices as they were first read, by the invoice without the account's zeros.
	accounts map[InvoiceKey]string
	// valid is what a person said of an invoice's contents: 0 that one was given up, else the number of the decision that
	// it is valid. seen are the files of earlier days.
	valid map[InvoiceKey]map[int64]int
	seen  map[int]bool
}

// copied is an invoice as one file prints it. The digest does not depend on the order of lines.
type copied struct {
	Invoice
	file   int
	digest uint64
	// digests are those of a stored invoice, which may be made of several files' parts.
	digests []int64
	// accepted is the number of the decision that the content is valid, 0 for none.
	accepted int
}

// contents are the contents that the copy is made of.
func (c *copied) contents() []int64 {
	if c.file == StoredFile {
		return c.digests
	}
	return []int64{int64(c.digest)} //nolint:gosec // G115: bits, not a number.
}

// StoredFile is the number under which the lines of invoices of earlier runs are taken.
const StoredFile = -1

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	return &Ledger{
		copies:   make(map[FileInvoice]*copied),
		invoices: make(map[InvoiceKey]*Invoice),
		rounds:   make(map[string]int64),
		accounts: make(map[InvoiceKey]string),
		valid:    make(map[InvoiceKey]map[int64]int),
		seen:     make(map[int]bool),
	}
}

// AllowRounding lets a carrier's stated totals differ from their lines by so many minor units. It must
// be called before the carrier's lines are taken.
func (b *Ledger) AllowRounding(carrier string, cents int64) { b.rounds[carrier] = cents }

// Take notes a line that was read from a file. It returns the line as it is to be placed, on the account under
// which its invoice is known.
func (b *Ledger) Take(file int, l invoice.Line) invoice.Line {
	l.Account = b.accountOf(keyOf(l))
	key := FileInvoice{File: file, InvoiceKey: keyOf(l)}
	c := b.copies[key]
	if c == nil {
		c = &copied{file: file, Invoice: Invoice{
			InvoiceKey:  key.InvoiceKey,
			Date:        l.InvoiceDate,
			StatedCents: l.StatedCents,
			Unstated:    l.Unstated,
			RoundsCents: b.rounds[l.Carrier],
			source:      l.Source,
		}}
		b.copies[key] = c
	}
	c.Contradicts = c.Contradicts || c.StatedCents != l.StatedCents || c.Unstated != l.Unstated
	if l.Informative {
		c.Informative.add(l.Amount.Cents)
	} else {
		c.Lines.add(l.Amount.Cents)
	}
	c.digest += digest(l)
	return l
}

// accountOf is the account under which an invoice was first read. A spreadsheet takes the zeros in front off: under
// two accounts the invoice would be two, and each of its labels billed twice.
func (b *Ledger) accountOf(k InvoiceKey) string {
	read := k.Account
	k.Account = bare(read)
	first, known := b.accounts[k]
	if !known {
		first = read
		b.accounts[k] = first
	}
	return first
}

// TakeStored notes an invoice of an earlier run, as its Lines, Digests and totals say. Its lines are not
// taken one by one; they count unless a file of this run holds the invoice. Of one that was stored under two
// accounts that are one, the first counts.
func (b *Ledger) TakeStored(i Invoice) {
	if b.accountOf(i.InvoiceKey) != i.Account {
		return
	}
	i.Stored, i.WithStored = true, true
	i.RoundsCents = b.rounds[i.Carrier]
	b.copies[FileInvoice{File: StoredFile, InvoiceKey: i.InvoiceKey}] = &copied{
		Invoice: i, file: StoredFile, digests: i.Digests,
	}
}

// Settle ends the reading. It decides which copies of each invoice are judged, and reports those
// that are not and the invoices that do not foot. The same content twice counts once; other
// content under one number is a contradiction that a person must solve, unless the copies are
// parts that make up the stated total together.
func (b *Ledger) Settle() ([]SetAside, []Finding) {
	byInvoice := make(map[InvoiceKey][]*copied)
	for _, c := range b.copies {
		byInvoice[c.InvoiceKey] = append(byInvoice[c.InvoiceKey], c)
	}
	b.copies = nil
	var aside []SetAside
	var findings []Finding
	for _, key := range slices.SortedFunc(maps.Keys(byInvoice), InvoiceKey.compare) {
		copies := byInvoice[key]
		b.firstCome(copies)
		heeded, passed := b.heed(key, copies)
		findings = append(append(findings, passed...), b.cameAgain(heeded)...)
		kept, found := settle(standFor(heeded))
		invoice := join(kept).footed()
		invoice.Contested = slices.ContainsFunc(found, func(f Finding) bool { return f.Kind == InvoiceChanged })
		b.invoices[key] = invoice
		for _, c := range copies {
			judged := slices.Contains(kept, c)
			if !judged || c.Informative.Count > 0 && invoice.Informative.Count > 0 {
				aside = append(aside, SetAside{File: c.file, InvoiceKey: key, Informative: judged})
			}
		}
		findings = append(findings, found...)
		findings = append(findings, footingFindings(invoice)...)
	}
	return aside, findings
}

// settle chooses among the copies of one invoice.
func settle(copies []*copied) (kept []*copied, findings []Finding) {
	var resent []*copied
	for _, c := range copies {
		if slices.ContainsFunc(kept, func(k *copied) bool { return k.digest == c.digest }) {
			resent = append(resent, c)
		} else {
			kept = append(kept, c)
		}
	}
	for _, c := range resent {
		findings = append(findings, aboutCopy(InvoiceResent, Info, SameContent, c))
	}
	if len(kept) == 1 || areParts(kept) {
		return kept, findings
	}
	// The last decision counts.
	chosen := slices.MaxFunc(kept, func(a, b *copied) int { return cmp.Compare(a.accepted, b.accepted) })
	if i := slices.IndexFunc(kept, func(c *copied) bool { return c.footed().Foots() }); chosen.accepted == 0 && i >= 0 {
		chosen = kept[i]
	}
	for _, c := range kept {
		if c != chosen {
			f := aboutCopy(InvoiceChanged, Error, OtherContent, c)
			// What the judged content asks. Whether the rest is owed is not said by which of them is valid.
			f.Expected = carrier.Money{Cents: chosen.Lines.Cents, Currency: c.Currency}
			findings = append(findings, f)
		}
	}
	return []*copied{chosen}, findings
}

// areParts tells whether files hold one invoice between them: none foots, all together do.
func areParts(copies []*copied) bool {
	return !slices.ContainsFunc(copies, func(c *copied) bool { return c.footed().Foots() }) &&
		join(copies).footed().Foots()
}

func join(parts []*copied) *Invoice {
	whole := parts[0].Invoice
	whole.Digests = nil
	for _, p := range parts {
		whole.Digests = append(whole.Digests, p.contents()...)
	}
	slices.Sort(whole.Digests)
	for _, p := range parts[1:] {
		whole.Stored = false
		whole.Contradicts = whole.Contradicts || p.Contradicts || p.StatedCents != whole.StatedCents ||
			p.Unstated != whole.Unstated
		whole.Lines.addAll(p.Lines)
		whole.Informative.addAll(p.Informative)
	}
	return &whole
}

// Place notes where a charge of a settled invoice went.
func (b *Ledger) Place(p Placement) error {
	invoice := b.invoices[keyOf(p.Charge.Line)]
	if invoice == nil {
		return fmt.Errorf("placing %s: its invoice was never taken", p.Charge.Source)
	}
	invoice.Buckets[p.Bucket].add(p.Charge.Amount.Cents)
	return nil
}

// PlaceAll notes where so many charges of a settled invoice went.
func (b *Ledger) PlaceAll(key InvoiceKey, bucket Bucket, charges Sum) error {
	invoice := b.invoices[key]
	if invoice == nil {
		return fmt.Errorf("placing %d charges of %s: it was never taken", charges.Count, key.InvoiceNo)
	}
	invoice.Buckets[bucket].addAll(charges)
	return nil
}

// Invoices are the invoices that are judged, in order, once the reading has ended.
func (b *Ledger) Invoices() []*Invoice {
	invoices := make([]*Invoice, 0, len(b.invoices))
	for _, key := range slices.SortedFunc(maps.Keys(b.invoices), InvoiceKey.compare) {
		invoices = append(invoices, b.invoices[key])
	}
	return invoices
}

// Taxed are the findings, for the record, about tax, duty and brokerage, one for each invoice that bears
// any, once all lines are placed.
func (b *Ledger) Taxed() []Finding {
	var findings []Finding
	for _, i := range b.Invoices() {
		if i.Buckets[Taxes].Cents != 0 {
			findings = append(findings, AboutTax(i))
		}
	}
	return findings
}

// Close returns the invoices in order, and an error if a line was placed twice or not at all: then
// no number of the report may be believed.
func (b *Ledger) Close() ([]*Invoice, error) {
	invoices := b.Invoices()
	for _, invoice := range invoices {
		var placed Sum
		for _, s := range invoice.Buckets {
			placed.addAll(s)
		}
		if placed != invoice.Lines {
			return nil, fmt.Errorf("closing invoice %s: %d lines were read and %d placed",
				invoice.InvoiceNo, invoice.Lines.Count, placed.Count)
		}
		invoice.Buckets[Rounding].Cents += invoice.RoundedCents
	}
	return invoices, nil
}

func aboutCopy(kind Kind, severity Severity, why Reason, c *copied) Finding {
	f := aboutInvoice(kind, severity, why, &c.Invoice)
	if contents := c.contents(); len(contents) > 0 {
		f.Content = contents[0]
	}
	// A content stays what it is under another name; that it came again is about the file.
	of := strconv.FormatInt(f.Content, 16)
	if kind == InvoiceResent {
		of += c.source.File
	}
	f.ID = findingID(kind, c.Carrier, c.Account, c.InvoiceNo, c.Currency, of)
	return f
}

// standFor lets files stand for an invoice of an earlier run whose content they hold, or the earlier run
// for files that hold only a part of it, or its parts beside another content: apart, none of them would stand
// against that. One that did not foot gives way to files that do: another broken one may hold less.
func standFor(copies []*copied) []*copied {
	stored := copies[0]
	if stored.file != StoredFile || len(copies) == 1 {
		return copies
	}
	var known []int64
	for _, c := range copies[1:] {
		if d := c.contents()[0]; slices.Contains(stored.digests, d) {
			known = append(known, d)
		}
	}
	others := len(known) < len(copies)-1
	slices.Sort(known)
	known = slices.Compact(known)
	switch {
	case slices.Equal(known, slices.Compact(slices.Clone(stored.digests))) && (len(known) == 1 || !others):
		return copies[1:]
	case stored.accepted == 0 && !stored.footed().Foots() && !areParts(copies) && anyFoots(copies[1:]):
		return copies[1:]
	default:
		return slices.DeleteFunc(slices.Clone(copies), func(c *copied) bool {
			return c != stored && slices.Contains(known, c.contents()[0])
		})
	}
}

// anyFoots tells whether a file brings an invoice that foots, or several do together.
func anyFoots(files []*copied) bool {
	return areParts(files) || slices.ContainsFunc(files, func(c *copied) bool { return c.footed().Foots() })
}

// Decide tells what a person said of one content of an invoice: that it is valid, or that it was given up for
// one that is. It must be called before Settle, for an earlier decision first.
func (b *Ledger) Decide(key InvoiceKey, content int64, valid bool) {
	if b.valid[key] == nil {
		b.valid[key] = make(map[int64]int)
	}
	b.valid[key][content] = 0
	if valid {
		b.valid[key][content] = len(b.valid[key])
	}
}

// Seen tells that a file was there on an earlier day, under the name that it has. It must be called before
// Settle.
func (b *Ledger) Seen(file int) { b.seen[file] = true }

// Contradicted are the invoices of earlier runs, each from one file, that no file of this one prints with that content: as
// some print it, or none does.
func (b *Ledger) Contradicted() (keys []InvoiceKey) {
	same := make(map[InvoiceKey]bool)
	for of, c := range b.copies {
		stored := b.copies[FileInvoice{File: StoredFile, InvoiceKey: of.InvoiceKey}]
		if stored != nil && c != stored && slices.Equal(stored.digests, c.contents()) {
			same[of.InvoiceKey] = true
		}
	}
	for of, c := range b.copies {
		if of.File == StoredFile && len(c.digests) == 1 && !same[of.InvoiceKey] {
			keys = append(keys, of.InvoiceKey)
		}
	}
	return keys
}

// Reread tells that a file is the one which an invoice of an earlier run was read from. Where it says something else
// now, by another map of columns or another program, that is how the invoice reads, and no other content; where it has
// no such invoice, there never was one, and it is forgotten. It must be called before Settle.
func (b *Ledger) Reread(key InvoiceKey, file int) (forgotten bool) {
	stored := FileInvoice{File: StoredFile, InvoiceKey: key}
	c := b.copies[FileInvoice{File: file, InvoiceKey: key}]
	if c == nil {
		delete(b.copies, stored)
		return true
	}
	b.copies[stored].digests = c.contents()
	return false
}

// firstCome orders the copies of an invoice: what earlier runs left, files that bring the same, whatever they are
// called now, files that were there on an earlier day, then by file.
func (b *Ledger) firstCome(copies []*copied) {
	var known []int64
	if i := slices.IndexFunc(copies, func(c *copied) bool { return c.file == StoredFile }); i >= 0 {
		known = copies[i].digests
	}
	rank := func(c *copied) int {
		switch {
		case c.file == StoredFile:
			return 0
		case slices.Contains(known, c.contents()[0]):
			return 1
		default:
			return 2
		}
	}
	slices.SortFunc(copies, func(x, y *copied) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), trueFirst(b.seen[x.file], b.seen[y.file]), cmp.Compare(x.file, y.file))
	})
}

// heed marks the contents that a person accepted, and passes over those that were given up for them. While
// no accepted content is at hand nothing is given up: an invoice that was known would be gone.
func (b *Ledger) heed(key InvoiceKey, copies []*copied) (kept []*copied, findings []Finding) {
	said := b.valid[key]
	for _, c := range copies {
		for _, d := range c.contents() {
			c.accepted = max(c.accepted, said[d])
		}
	}
	if !slices.ContainsFunc(copies, func(c *copied) bool { return c.accepted > 0 }) {
		return copies, nil
	}
	for _, c := range copies {
		stands := slices.ContainsFunc(c.contents(), func(d int64) bool {
			valid, known := said[d]
			return valid > 0 || !known
		})
		switch {
		case stands:
			kept = append(kept, c)
		case c.file != StoredFile:
			findings = append(findings, aboutCopy(InvoiceResent, Info, GivenUp, c))
		}
	}
	return kept, findings
}

// cameAgain says for the record which files bring what a run of an earlier day stored, and were not there
// then. Of several that bring the same, the first stands for the stored one.
func (b *Ledger) cameAgain(copies []*copied) (findings []Finding) {
	if len(copies) == 0 || !copies[0].Before {
		return nil
	}
	var brought []int64
	for _, c := range copies[1:] {
		d := c.contents()[0]
		if !slices.Contains(copies[0].digests, d) || slices.Contains(brought, d) {
			continue
		}
		brought = append(brought, d)
		if !b.seen[c.file] {
			findings = append(findings, aboutCopy(InvoiceResent, Info, SameContent, c))
		}
	}
	return findings
}
