package reconcile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier/invoice"
)

// Cause says why an amount differs from the quoted price. It is one of the constants, the name of a surcharge after the
// prefix "surcharge:", or a [Kind] of finding. Its value is stored.
type Cause string

// The causes that are not a kind of finding.
const (
	// CauseRate is a higher price that no line explains. A carrier that prints a corrected weight only as a higher price
	// has this cause too.
	CauseRate        Cause = "base_rate"
	CauseFuel        Cause = "fuel"
	CauseResidential Cause = "residential"
	CauseArea        Cause = "area"
	CauseWeight      Cause = "weight"
	CauseAddress     Cause = "address_correction"
	CauseReturn      Cause = "return"
	CauseCorrection  Cause = "correction"
	// CauseSeveral belongs to a [SmallDifferences] finding that no single cause explains.
	CauseSeveral Cause = "several"
	// CauseCredit is any credit or refund, and CauseBeforeSince a charge from before [Rules.Since].
	CauseCredit      Cause = "credit"
	CauseBeforeSince Cause = "before_since"
	// CauseEarlyExtras is a charge from before [Rules.Since] that includes no parcel's price, so no usual price is its ground.
	CauseEarlyExtras Cause = "before_since_extras"
	// CauseLabelFee is a reseller's few cents for a label, and CauseParcelFee any other fee that names a label.
	CauseLabelFee  Cause = "label_fee"
	CauseParcelFee Cause = "parcel_fee"
	// CauseDeclared is customs charges that a declaration makes plausible. Other customs charges have their kind as the cause.
	CauseDeclared Cause = "declared_goods"
	// CauseSharedSurcharge is the part of a surcharge on a whole invoice that is for repeated freight or void labels.
	CauseSharedSurcharge Cause = "shared_surcharge"
	// CauseTaxRate is the part of a tax that is above the lawful rate.
	CauseTaxRate Cause = "tax_rate"

	surchargePrefix = "surcharge:"
)

// Surcharge returns the carrier's name for the surcharge that is the cause. The name is text from an invoice file.
func (c Cause) Surcharge() (name string, ok bool) {
	return strings.CutPrefix(string(c), surchargePrefix)
}

// ReviewGroup is the causes that a person usually decides together. It is one of the constants, or a [Kind] of finding that
// belongs to none of them. Its value is stored.
type ReviewGroup string

// The groups that have several causes.
const (
	// BillingErrors are double charges, and charges for labels that were void or never received.
	BillingErrors ReviewGroup = "billing_errors"
	// Corrections follow from what the carrier found after the purchase, such as the weight or the kind of address.
	Corrections ReviewGroup = "corrections"
	// HigherPrices are base rates and surcharges above the quote.
	HigherPrices ReviewGroup = "higher_prices"
)

// correctionName matches the surcharges that a carrier calls corrections, such as "Shipping Charge Correction Additional Handling".
var correctionName = regexp.MustCompile(`(?i)\b(correction|adjustment)\b`)

// ReviewGroup returns the group of the cause.
func (c Cause) ReviewGroup() ReviewGroup {
	switch name, named := c.Surcharge(); {
	case named && correctionName.MatchString(name):
		return Corrections
	case named, c == CauseRate, c == CauseFuel, c == CauseParcelFee:
		return HigherPrices
	case slices.Contains([]Cause{CauseResidential, CauseArea, CauseWeight, CauseAddress, CauseReturn, CauseCorrection}, c):
		return Corrections
	case slices.Contains([]Kind{BilledTwice, PossibleDuplicateLine, BilledVoided, VoidCreditMissing, BilledRisked}, Kind(c)):
		return BillingErrors
	}
	return ReviewGroup(c)
}

// CostKind returns the kind under which the amounts of a cause are booked.
func (c Cause) CostKind() invoice.Kind {
	switch kind := invoice.Kind(c); {
	case c == CauseTaxRate:
		return invoice.Tax
	case c == CauseParcelFee, c == Cause(InvoiceLevelCharge):
		return invoice.InvoiceLevel
	case kind == invoice.Rounding, classOf(invoice.Line{Kind: kind}) == classCustoms:
		return kind
	}
	return invoice.Freight
}

// InTaxes reports whether a cause explains a part of the bucket [Taxes]. The cause [TaxOrDuty] has the rest of that bucket.
func (c Cause) InTaxes() bool {
	return c == CauseDeclared || classOf(invoice.Line{Kind: c.CostKind()}) == classCustoms
}

// CauseOrKind returns the finding's cause. The kind explains a finding that has none.
func (f Finding) CauseOrKind() Cause { return cmp.Or(f.Cause, Cause(f.Kind)) }

// ReviewGroup returns the group in which the finding is reviewed. A change of prices on many parcels is never decided together
// with single parcels, because it could be overlooked among them.
func (f Finding) ReviewGroup() ReviewGroup {
	switch {
	case f.Why == usualCorrections:
		return Corrections
	case f.Kind.OfManyParcels():
		return ReviewGroup(f.Kind)
	}
	return f.CauseOrKind().ReviewGroup()
}

// CauseTotal is the part of an invoice's total that one cause explains. The invoice's total, less all its causes, is the
// quoted price of its labels.
type CauseTotal struct {
	Cause Cause
	// Sum counts parcels, or lines if they belong to none. It is before tax, and before the credits of later invoices.
	Sum
	// Routine is the part of Sum that counts towards the invoice's limit, unless Grounded says that it has a ground.
	Routine  Sum
	Grounded int64 `json:",omitempty"`
	// FindingID names the finding that questions Routine, or is empty.
	FindingID string `json:",omitempty"`
	// Withheld is the part of Sum that findings withhold now. It is not stored, because a decision changes it.
	Withheld int64 `json:"-"`
}

// ApprovedUnquoted returns how much of an invoice the rules approve without a quote, before tax and credits. The first amount has no
// ground, but is within the invoice's limit. The second has another ground than a quote.
func ApprovedUnquoted(causes []CauseTotal) (withinLimit, grounded int64) {
	for _, t := range causes {
		switch {
		case t.Cause == CauseDeclared, t.Cause == CauseLabelFee:
			grounded += t.Cents
		case t.FindingID == "":
			withinLimit, grounded = withinLimit+t.Routine.Cents-t.Grounded, grounded+t.Grounded
		}
	}
	return withinLimit, grounded
}

// causeOfLine returns the cause that a line states.
func causeOfLine(c *Charge) Cause {
	if c.inReturnSection() {
		return CauseReturn
	}
	switch c.Kind {
	case invoice.Fuel, invoice.Residential, invoice.Area, invoice.Weight, invoice.AddressCorrection, invoice.Return:
		return Cause(c.Kind)
	case invoice.Freight, invoice.Adjustment:
		return CauseCorrection
	default:
		// Numbers in a name, such as a weight, would give each parcel a cause of its own.
		words := filter(strings.Fields(c.Text), func(word string) bool { return !strings.ContainsFunc(word, unicode.IsDigit) })
		return Cause(surchargePrefix + strings.Join(words, " "))
	}
}

// causeShare is the part of an excess that one cause explains, and the line that shows it.
type causeShare struct {
	cause Cause
	cents int64
	line  *Charge
}

// causesInPrice divides the excess of a price among its likely causes, largest first. A quote has no breakdown, so a surcharge
// counts as new if it fits into the excess and makes up at least half of it. The same test then applies to the rest. Whatever no
// surcharge explains is a change of the fuel rate if it is small, and otherwise a higher base rate.
func causesInPrice(price []*Charge, excess int64) []causeShare {
	fuel := filter(price, func(c *Charge) bool { return c.Kind == invoice.Fuel })
	others := without(price, fuel...)
	// Carriers levy fuel on some surcharges only.
	shares, rest := newSurcharges(others, excess, 0)
	if rest > 0 {
		shares, rest = newSurcharges(others, excess, sum(fuel).Cents)
	}
	switch {
	case rest > max(sum(fuel).Cents/fuelDrift, 0):
		return append(shares, causeShare{CauseRate, rest, largest(price)})
	case len(shares) == 0:
		return []causeShare{{CauseFuel, rest, largest(fuel)}}
	}
	shares[0].cents += rest
	return shares
}

// newSurcharges returns the surcharges that explain an excess, each with its part of the fuel, and what they leave unexplained.
func newSurcharges(lines []*Charge, excess, fuel int64) (shares []causeShare, rest int64) {
	for _, c := range slices.SortedStableFunc(slices.Values(lines), func(x, y *Charge) int { return cmp.Compare(y.Amount.Cents, x.Amount.Cents) }) {
		cents := min(c.Amount.Cents+max(Prorate(fuel, c.Amount.Cents, sum(lines).Cents), 0), excess)
		if c.Kind != invoice.Freight && cents > 0 && c.Amount.Cents <= excess && 2*cents >= excess {
			shares, excess = append(shares, causeShare{causeOfLine(c), cents, c}), excess-cents
		}
	}
	return shares, excess
}

// fuelDrift says that a weekly change of the fuel rate explains at most a tenth of the fuel surcharge.
const fuelDrift = 10
