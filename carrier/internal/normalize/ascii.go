package normalize

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"waybill/carrier"
)

// asciiSubstitutes are the characters of Latin-1 that are not a letter with an accent. The spaces keep a fraction or a
// superscript from joining a house number.
var asciiSubstitutes = map[rune]string{
	'ß': "ss", 'Æ': "AE", 'æ': "ae", 'Ø': "O", 'ø': "o", 'Ð': "D", 'ð': "d", 'Þ': "Th", 'þ': "th", 'µ': "u",
	'ª': "a", 'º': "o", '°': "o", '¼': " 1/4 ", '½': " 1/2 ", '¾': " 3/4 ", '¹': " 1 ", '²': " 2 ", '³': " 3 ",
	'«': `"`, '»': `"`, '´': "'", '·': ".", '×': "x", '÷': "/", '±': "+/-", '¦': "|", '¬': "-", '¯': "-", '¸': ",",
	'£': "GBP", '¥': "Y", '¢': "c", '§': "S", '¶': " ", '¤': " ", '¨': " ", '¡': " ", '¿': " ", '©': " ", '®': " ",
}

// ASCII is [Text] for a label that cannot print Latin-1. It also keeps the letters of other scripts.
func ASCII(s string) string {
	if isPlain(s) {
		return s
	}
	var b strings.Builder
	for _, r := range Text(s) {
		if substitute, ok := asciiSubstitutes[r]; ok {
			b.WriteString(substitute)
		} else if r <= unicode.MaxLatin1 && unicode.IsLetter(r) {
			b.WriteByte(norm.NFD.String(string(r))[0])
		} else {
			b.WriteRune(r)
		}
	}
	return Text(b.String())
}

// printInASCII rewrites the printed text of a normalised shipment. Email addresses and product ids identify something by
// their exact spelling, so they are kept.
func (d Defaults) printInASCII(s *carrier.Shipment, l carrier.AddressLimits) {
	rewrite := func(fields ...*string) {
		for _, field := range fields {
			*field = ASCII(*field)
		}
	}
	for _, a := range addresses(s) {
		before := *a
		rewrite(&a.Name, &a.Company, &a.Street1, &a.Street2, &a.City, &a.State, &a.PostalCode, &a.Phone)
		if *a != before { // The text may have grown, so it is fitted again. That can replace the state with its name.
			place(a)
			d.address(a, l)
			rewrite(&a.State)
		}
	}
	rewrite(&s.References[0], &s.References[1])
	if c := s.Customs; c != nil {
		rewrite(&c.Explanation, &c.Signer, &c.InvoiceNo)
		for i := range c.Items {
			rewrite(&c.Items[i].Description)
		}
		for i, id := range c.TaxIDs {
			c.TaxIDs[i].Number = code(ASCII(id.Number))
		}
	}
}
