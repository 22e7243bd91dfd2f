package reconcile

import "cmp"

// taxRates has each country's highest standard rate of VAT, GST or sales tax since 2021, in basis points. It includes the
// highest rate of a state or province. The source is res/sales_tax_rates.json in the GitHub repository
// valeriansaliou/node-sales-tax, as of 31 December 2026. Finance accepts a newer rate by acknowledging one finding.
var taxRates = byCode(map[int64]string{
	450:  "AD",
	500:  "AE ER JE MM OM TW",
	600:  "CW",
	700:  "AW PA",
	725:  "US",
	750:  "NG",
	800:  "MV",
	810:  "CH LI",
	900:  "SG",
	1000: "AU BH JP KR MN MY PG PY SR TH VN",
	1100: "ID LB",
	1150: "PR",
	1200: "BS GT PH",
	1250: "LC TT",
	1300: "AI CN CR SV",
	1400: "AO BW EG",
	1494: "BO",
	1500: "CA EC GH HN MU NA NI NZ SA SC UZ ZA",
	1550: "ZW",
	1600: "JO KE KZ MX VE ZM",
	1700: "BA BR LU",
	1750: "BB",
	1800: "AZ DO GE IL IN LK MK MT PE PK RW TZ UG XK",
	1900: "CL CO CY DE DZ TN",
	2000: "AL AM AT BG BY FR GB IM MA MC MD MG RS TR UA",
	2100: "AR BE CZ ES LT LV ME NL RO",
	2200: "IT RU SI UY",
	2300: "IE PL PT SK",
	2400: "EE GR IS",
	2500: "DK FO HR NO SE",
	2550: "FI",
	2700: "HU",
})

// highestTaxRate is Hungary's. It applies if the country is unknown or not listed.
const highestTaxRate = 2700

// lawfulTax returns the most tax that a country levies on an amount.
func lawfulTax(country string, base int64) int64 {
	return Prorate(max(base, 0), cmp.Or(taxRates[country], highestTaxRate), whole)
}

// excessTax returns how much of a tax is above the lawful rate. The carrier may have rounded the tax on each of so many lines.
func excessTax(country string, tax, base, lines int64) int64 {
	if excess := tax - lawfulTax(country, base); excess > min(lines*taxRounding, taxRounding+base/200) {
		return excess
	}
	return 0
}

// chargedBase adds up the taxable lines without their credits, because compensation is often paid without tax. A discount
// in a price does reduce the sum.
func chargedBase(lines []*Charge) int64 {
	return sum(filter(lines, func(c *Charge) bool { return isTaxable(c) && (c.Amount.Cents > 0 || classOf(c.Line) == classPrice) })).Cents
}

// postExcessTax posts the part of some tax lines that no lawful rate explains. [Rules.JudgeTogether] withholds it, so that a wrong
// rate is one finding for each invoice. The lines themselves are placed as levied tax.
func (a *audit) postExcessTax(taxes []*Charge, excess, base int64) {
	if excess > 0 {
		p := &posting{lines: taxes, label: a.labelOf[taxes[0]], bucket: Taxes, disputes: new(posting)}
		p.amount, p.excess, p.routine, p.cause, p.quote.Cents = excess, excess, excess, CauseTaxRate, base
		p.shares = []causeShare{{CauseTaxRate, excess, largest(taxes)}}
		a.postings = append(a.postings, p)
	}
}
