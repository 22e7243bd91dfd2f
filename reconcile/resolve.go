package reconcile

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// Resolver decides which copies of each invoice count. The result depends only on the set of copies
// and choices, not on their order or their files' names.
type Resolver struct {
	AsOf invoice.Date
	// RoundingCents is how far a stated total may differ from the sum of its lines.
	RoundingCents int64
	// Choices ranks contents by people's decisions: the latest accepted is highest, and a content
	// that was given up is negative.
	Choices map[int64]int
	// Merge computes the union of copies.
	Merge func([]*Copy) (Union, error)
}

// Union is the sum of several copies, counting each shared row once.
type Union struct {
	Lines, Informative Sum
	// Conflicts counts the transactions for which the copies state different amounts.
	Conflicts int64
}

// Version is a complete statement of an invoice, made of one or more copies.
type Version struct {
	*Invoice
	Parts []*Copy
	// Merged is true if the parts overlap, so that only their [Union] counts.
	Merged bool
}

// Resolution is the outcome of [Resolver.Resolve].
type Resolution struct {
	// Versions has the version that counts for each invoice up to the as-of day.
	Versions []*Version
	Findings []Finding
}

// suspiciousDays is how far in the future an invoice date suggests swapped days and months.
const suspiciousDays = 90

// Resolve groups copies by invoice and picks a version of each.
func (r Resolver) Resolve(copies []*Copy) (Resolution, error) {
	groups := make(map[InvoiceKey][]*Copy)
	for _, c := range slices.SortedFunc(slices.Values(copies), (*Copy).compare) {
		c.RoundsCents, c.source = r.RoundingCents, invoice.Source{File: c.File}
		groups[c.Canonical()] = append(groups[c.Canonical()], c)
	}
	var out Resolution
	for _, key := range slices.SortedFunc(maps.Keys(groups), InvoiceKey.compare) {
		distinct, err := r.distinct(groups[key], &out)
		if err != nil {
			return out, err
		}
		if len(distinct) == 0 {
			continue
		}
		versions, err := r.versions(distinct, &out)
		if err != nil {
			return out, err
		}
		r.choose(r.withoutSummaries(versions, &out), &out)
	}
	return out, nil
}

// distinct drops the copies that repeat another or are dated after the as-of day.
func (r Resolver) distinct(copies []*Copy, out *Resolution) ([]*Copy, error) {
	// A copy that lacks another's optional lines goes last, so that it is the one to be dropped.
	var kept, complete, lacking []*Copy
	for _, c := range copies {
		if slices.ContainsFunc(copies, func(o *Copy) bool { return c.sameRows(o) && c.count() < o.count() }) {
			lacking = append(lacking, c)
		} else {
			complete = append(complete, c)
		}
	}
	for _, c := range slices.Concat(complete, lacking) {
		i, err := r.repeated(kept, c)
		if err != nil {
			return nil, err
		}
		if i < 0 {
			kept = append(kept, c)
			continue
		}
		// A decision about a copy applies to the one that stands for it.
		if choice, other := r.Choices[c.Content], r.Choices[kept[i].Content]; choice != 0 && (other == 0 || choice > other) {
			r.Choices[kept[i].Content] = choice
		}
		out.Findings = append(out.Findings, c.Resent(c.File))
	}
	return slices.DeleteFunc(kept, func(c *Copy) bool {
		switch {
		case c.Date > r.AsOf+suspiciousDays:
			out.add(InvoiceOutsidePeriod, Warning, AfterAsOf, concatenate(c))
		case c.Date > r.AsOf:
			out.add(InvoiceOutsidePeriod, Info, AfterAsOf, concatenate(c))
		}
		return c.Date > r.AsOf
	}), nil
}

// repeated returns the index of the copy that c repeats, or -1. Two versions of the reader may give a
// line different kinds, so their copies are compared by rows and amounts alone.
func (r Resolver) repeated(kept []*Copy, c *Copy) (int, error) {
	for i, o := range kept {
		if c.repeats(o) {
			return i, nil
		}
		if c.Reader != o.Reader && c.Origin == "" && c.Date == o.Date && c.Lines == o.Lines && c.StatedCents == o.StatedCents && c.footed().Foots() {
			if union, err := r.Merge([]*Copy{o, c}); err != nil || union.Lines == c.Lines {
				return i, err
			}
		}
	}
	return -1, nil
}

// versions assembles copies. All exports of a feed are one version. So is each copy of an invoice
// that adds up, and so are the incomplete copies that state the same total.
func (r Resolver) versions(copies []*Copy, out *Resolution) ([]*Version, error) {
	if len(copies) > 1 && !slices.ContainsFunc(copies, func(c *Copy) bool { return c.Origin == "" }) {
		v, union, err := r.merged(copies)
		if union.Conflicts > 0 {
			f := out.add(TransactionChanged, Warning, OtherAmount, v)
			f.ID = findingID(f.Kind, v.Carrier, v.Account, v.InvoiceNo, v.Currency, strconv.FormatInt(union.Conflicts, 10))
		}
		return []*Version{v}, err
	}
	var versions []*Version
	var fragments []*Copy
	for _, c := range copies {
		if v := concatenate(c); v.Foots() {
			versions = append(versions, v)
		} else {
			fragments = append(fragments, c)
		}
	}
	assembled, err := r.assemble(fragments, versions)
	return append(versions, assembled...), err
}

// assemble joins fragments by stated total, and drops the results that a complete version contains.
func (r Resolver) assemble(fragments []*Copy, complete []*Version) ([]*Version, error) {
	byTotal := make(map[int64][]*Copy)
	for _, c := range fragments {
		byTotal[c.StatedCents] = append(byTotal[c.StatedCents], c)
	}
	var versions []*Version
	for _, parts := range byTotal {
		v, err := r.join(parts)
		if err != nil {
			return nil, err
		}
		contained, err := r.contained(v, complete)
		if err != nil {
			return nil, err
		}
		if !contained {
			versions = append(versions, v)
		}
	}
	return versions, nil
}

// join merges parts. Equal rows in two parts both count if the invoice adds up only that way, since
// a carrier may have billed them twice.
func (r Resolver) join(parts []*Copy) (*Version, error) {
	added := concatenate(parts...)
	if len(parts) == 1 || added.Foots() {
		return added, nil
	}
	v, _, err := r.merged(parts)
	return v, err
}

func (r Resolver) contained(v *Version, complete []*Version) (bool, error) {
	for _, other := range complete {
		if other.StatedCents != v.StatedCents {
			continue
		}
		union, err := r.Merge(slices.Concat(other.Parts, v.Parts))
		if err != nil || union.Lines == other.Parts[0].Lines {
			return true, err
		}
	}
	return false, nil
}

func (r Resolver) merged(parts []*Copy) (*Version, Union, error) {
	union, err := r.Merge(parts)
	v := concatenate(parts...)
	v.Merged, v.Lines, v.Informative, v.RoundedCents = true, union.Lines, union.Informative, 0
	v.foot()
	return v, union, err
}

// concatenate adds copies up without looking for overlap.
func concatenate(parts ...*Copy) *Version {
	total := parts[0].Invoice
	for _, p := range parts[1:] {
		total.Contradicts = total.Contradicts || p.Contradicts
		total.Lines.addAll(p.Lines)
		total.Informative.addAll(p.Informative)
	}
	return &Version{Invoice: total.footed(), Parts: parts}
}

// choose picks the accepted version. Until there is one, it picks the cheapest that adds up.
func (r Resolver) choose(versions []*Version, out *Resolution) {
	slices.SortFunc(versions, func(a, b *Version) int {
		return cmp.Or(cmp.Compare(max(r.choice(b), 0), max(r.choice(a), 0)), trueFirst(a.Foots(), b.Foots()),
			trueFirst(a.Parts[0].Preferred, b.Parts[0].Preferred), cmp.Compare(a.Total(), b.Total()), a.Parts[0].compare(b.Parts[0]))
	})
	chosen := versions[0]
	for _, v := range versions[1:] {
		if r.choice(chosen) > 0 && r.choice(v) != 0 {
			out.add(InvoiceResent, Info, GivenUp, v)
			continue
		}
		chosen.Contested = true
		f := out.add(InvoiceChanged, Error, OtherContent, v)
		f.Expected = carrier.Money{Cents: chosen.Lines.Cents, Currency: v.Currency}
		if v.Date != chosen.Date {
			f.Advice = "The invoice of " + chosen.Date.String() + " has the same number, and counts for now. If this file replaces it, accept this finding. " +
				"If they are different invoices, withdraw this file, change the number in it to " + v.InvoiceNo + "-" + v.Date.String()[:4] +
				" with a text editor, and import it again."
		}
	}
	out.Findings = append(out.Findings, footingFindings(chosen.Invoice)...)
	out.Versions = append(out.Versions, chosen)
}

// choice ranks a version by the decisions about its parts.
func (r Resolver) choice(v *Version) int {
	best := -1
	for _, p := range v.Parts {
		best = max(best, cmp.Or(r.Choices[p.Content], r.Choices[p.Digests[0]]))
	}
	return best
}

func (r *Resolution) add(kind Kind, severity Severity, why Reason, v *Version) *Finding {
	f := aboutInvoice(kind, severity, why, v.Invoice)
	f.Content = v.Parts[0].Content
	f.ID = findingID(kind, v.Carrier, v.Account, v.InvoiceNo, v.Currency, strconv.FormatInt(f.Content, 16))
	r.Findings = append(r.Findings, f)
	return &r.Findings[len(r.Findings)-1]
}

// Resent returns the finding for a file that repeats this copy.
func (c *Copy) Resent(file string) Finding {
	f := aboutInvoice(InvoiceResent, Info, SameContent, &c.Invoice)
	f.Content, f.Source.File = c.Content, file
	f.ID = findingID(f.Kind, c.Carrier, c.Account, c.InvoiceNo, c.Currency, strconv.FormatInt(c.Content, 16)+file)
	return f
}
