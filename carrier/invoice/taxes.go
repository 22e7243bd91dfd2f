package invoice

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The vocabulary of [TaxKind].
var (
	taxWords = strings.Fields(`tax taxes vat gst hst qst pst cgst sgst igst sst jct tps tvq tvh iva tva mwst ust btw kdv
		moms mva alv dph áfa ddv pdv pvm pvn ptu ppn igv itbms itbis icms ндс ддс φπα 消費税 增值税 부가세
		steuer steuern mehrwertsteuer umsatzsteuer impuesto impuestos imposto impostos imposta podatek`)
	dutyWords = strings.Fields(`duty duties excise zoll zölle zollabgaben einfuhrabgaben einfuhrumsatzsteuer eust
		invoerrechten arancel aranceles dazio dazi cło`)
	// importWords turn a tax into one on the goods.
	importWords = strings.Fields(`import imports importation importación importazione einfuhr invoer customs douane
		original advanced goods`)
	// clearanceWords name the carrier's customs service. feeWords do so only beside a tax or a duty.
	clearanceWords = strings.Fields(`clearance brokerage disbursement advancement verzollung dédouanement`)
	feeWords       = strings.Fields(`fee fees surcharge forwarding processing handling admin administration deferment`)
	// mentionWords show that a name only mentions a tax, as in "Freight incl. VAT" and "Heavy Duty Box".
	mentionWords = strings.Fields(`incl inc including included inclusive excl ex excluding excluded exclusive inkl exkl zzgl
		with without plus before after net gross total subtotal non no free exempt paid unpaid heavy light id number`)
	// baseWords introduce what a tax is levied on.
	baseWords = strings.Fields(`on auf sur sobre su op`)

	// importTaxWords are the dutyWords that name a tax. vagueTaxWords are the taxWords that also mean a tariff.
	importTaxWords = strings.Fields(`einfuhrumsatzsteuer eust`)
	vagueTaxWords  = strings.Fields(`impuesto impuestos imposto impostos imposta`)
	// customsWords stand for duty in a name such as "Customs and VAT".
	customsWords = strings.Fields(`customs douane`)

	// phrases are rewritten first, because their words mean something else separately.
	phrases = strings.NewReplacer(
		" goods and services tax ", " gst ", " goods services tax ", " gst ", " goods and service tax ", " gst ",
		" droits de douane ", " duty ", " merchandise processing fee ", " duty ", " merchandise processing ", " duty ",
		" harbor maintenance fee ", " duty ", " taxe sur la valeur ", " tva ")
)

// TaxKind classifies the name of a charge by its whole words, for any carrier and country:
//
//   - [Tax] is levied on the carrier's own charges: "Turkey VAT on Freight".
//   - [Duty] is levied on the goods by a customs authority: "Import VAT", "Duties & Taxes Advanced".
//   - [Brokerage] is the carrier's fee for clearing goods or advancing duty: "Duty and Tax Forwarding Charge".
//
// Any other name is [Unknown].
func TaxKind(name string) Kind {
	words := chargeWords(name)
	if hasAny(words, mentionWords) {
		return Unknown
	}
	at := slices.IndexFunc(words, func(w string) bool { return slices.Contains(baseWords, w) })
	if at < 0 {
		return kindOfWords(words)
	}
	kind, base := kindOfWords(words[:at]), words[at+1:]
	if kind == Tax && kindOfWords(slices.Concat([]string{"tax"}, base)) == Duty && !slices.Contains(base, "freight") {
		return Duty // As in "VAT on Duty" and "Tax on Goods".
	}
	return kind
}

// namesOnlyTax reports whether the name of a customs charge denotes a tax and no duty. "VAT on Duty" does.
func namesOnlyTax(name string) bool {
	words := chargeWords(name)
	if at := slices.IndexFunc(words, func(w string) bool { return slices.Contains(baseWords, w) }); at >= 0 {
		words = words[:at]
	}
	mixed := hasAny(words, customsWords) && (strings.ContainsAny(name, "&+/") || hasAny(words, []string{"and", "et", "tax", "taxes"}))
	others := slices.DeleteFunc(slices.Clone(words), func(w string) bool {
		return slices.Contains(importTaxWords, w) || slices.Contains(vagueTaxWords, w)
	})
	return (hasAny(words, importTaxWords) || hasAny(others, taxWords)) && !mixed && !hasAny(others, dutyWords) && !hasAny(words, mentionWords)
}

func kindOfWords(words []string) Kind {
	tax, duty := hasAny(words, taxWords), hasAny(words, dutyWords)
	fee := hasAny(words, clearanceWords) || (tax || duty) && hasAny(words, feeWords)
	switch {
	case fee && !duty && slices.Contains(taxWords, words[len(words)-1]):
		return Tax // As in "Brokerage GST".
	case fee:
		return Brokerage
	case duty, tax && hasAny(words, importWords):
		return Duty
	case tax:
		return Tax
	}
	return Unknown
}

func hasAny(words, vocabulary []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(vocabulary, w) })
}

// chargeWords splits a name into lower-case words. A run of single letters, such as "V.A.T.", is one word.
func chargeWords(name string) []string {
	var text strings.Builder
	wasLetter := false
	for word := range strings.FieldsFuncSeq(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) }) {
		isLetter := utf8.RuneCountInString(word) == 1
		if !isLetter || !wasLetter {
			text.WriteByte(' ')
		}
		text.WriteString(word)
		wasLetter = isLetter
	}
	return strings.Fields(phrases.Replace(text.String() + " "))
}

// MarkBrokerage makes [Brokerage] of the unknown charges among one parcel's lines, if those lines bill customs and no freight.
// Beside freight, an unknown charge may be a surcharge that the quote includes, as FedEx's "US Inbound Processing Fee" is.
func MarkBrokerage(lines []Line, invoiceType string) {
	has := func(kinds ...Kind) bool {
		return slices.ContainsFunc(lines, func(l Line) bool { return l.Amount.Cents != 0 && slices.Contains(kinds, l.Kind) })
	}
	if !has(Unknown) || has(Freight) || !has(Duty, Brokerage) && TaxKind(invoiceType) != Duty {
		return
	}
	for i, l := range lines {
		if l.Kind == Unknown && l.Text != "" && l.TrackingNo != "" {
			lines[i].Kind = Brokerage
		}
	}
}
