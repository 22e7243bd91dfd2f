package carrierhttp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestRedact(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{
		ShipTo: carrier.Address{
			Name: "Ada O'Brien-Jones", Company: "Müller & Co", Street1: "12 Elm Street", City: "Ada Springs",
			PostalCode: "97205-1234", Phone: "(503) 555-0142", Email: "ada@example.org",
		},
		ShipFrom: carrier.Address{Name: "Li Wu", City: "Reno", PostalCode: "895011234", Phone: "+1 775.555.0100"},
	}
	for message, want := range map[string]string{
		"ADA O'BRIEN-JONES at 12 elm street":     "(redacted) at (redacted)",
		"no such city: Ada Springs":              "no such city: (redacted)",
		"lastName Jones is not valid":            "lastName (redacted) is not valid",
		"lastName O'BRIEN-JONES is not valid":    "lastName O'(redacted)-(redacted) is not valid",
		"firm MÜLLER: unknown":                   "firm (redacted): unknown",
		"Jonesboro, Adams and Comüller are not":  "Jonesboro, Adams and Comüller are not",
		"AdaSpringsJones stand together":         "AdaSpringsJones stand together",
		"RenoJones, of a town":                   "(redacted), of a town",
		"Li Wu; Li and Wu are short":             "(redacted); Li and Wu are short",
		"phoneNumber 5035550142 is not valid":    "phoneNumber (redacted) is not valid",
		"503-555-0142 or +1 503 555 0142":        "(redacted) or +1 (redacted)",
		"7755550100, 17755550100, 1-775-5550100": "(redacted), (redacted), (redacted)",
		"503555014 is shorter":                   "503555014 is shorter",
		"ZIPCode 97205 with ZIPPlus4 1234":       "ZIPCode (redacted) with ZIPPlus4 (redacted)",
		"ZIP 972051234, 97205-1234, 89501":       "ZIP (redacted), (redacted), (redacted)",
		"order 1972050 and 612345":               "order 1972050 and 612345",
		"":                                       "",
		"nothing of it":                          "nothing of it",
	} {
		require.Equal(t, want, Redact(message, s), message)
	}
	require.Equal(t, "Ada", Redact("Ada", carrier.Shipment{}))
}

// TestRedactKnowsPlainLetters: carriers write names, towns and streets without their accents.
func TestRedactKnowsPlainLetters(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{
		ShipTo:   carrier.Address{Name: "José Peña", City: "Málaga", Street1: "Łąkowa 7"},
		ShipFrom: carrier.Address{Name: "Søren Weiß", Company: "Mu\u0308ller", City: "Þórshöfn"},
	}
	for message, want := range map[string]string{
		"JOSE PENA of MALAGA is no recipient": "(redacted) of (redacted) is no recipient",
		"Jose\u0301, of Ma\u0301laga":         "(redacted), of (redacted)",
		"lastName Peña, or Pen\u0303a":        "lastName (redacted), or (redacted)",
		"street LAKOWA 7/2":                   "street (redacted)/2",
		"SOREN, SOEREN and SØREN":             "(redacted), (redacted) and (redacted)",
		"WEISS, weiß; Weisser":                "(redacted), (redacted); Weisser",
		"MULLER, MUELLER, Müller":             "(redacted), (redacted), (redacted)",
		"of THORSHOFN (þórshöfn)":             "of (redacted) ((redacted))",
		"ça va, señor: Straße, façade":        "ça va, señor: Straße, façade",
	} {
		require.Equal(t, want, Redact(message, s), message)
	}
}

// TestRedactKnowsHouses: a carrier writes the rest of a street as it likes. A street's words alone may be its own.
func TestRedactKnowsHouses(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{
		ShipTo:   carrier.Address{Street1: "12 Service Road", Street2: "Unit 4 B"},
		ShipFrom: carrier.Address{Street1: "PO Box 77", Street2: "Elmstraße 9"},
	}
	for message, want := range map[string]string{
		"12 SERVICE RD #4B: no such address":         "(redacted) RD #4B: no such address",
		"ELMSTRASSE 9, BOX 77, UNIT 4":               "(redacted), (redacted), (redacted)",
		"no service to a PO box; road 12 and unit 9": "no service to a PO box; road 12 and unit 9",
		"112 services, 4 B":                          "112 services, 4 B",
	} {
		require.Equal(t, want, Redact(message, s), message)
	}
}

// TestRedactLeavesNoRest: values that overlap, or hold one another, go as a whole.
func TestRedactLeavesNoRest(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{ShipTo: carrier.Address{Name: "Ada", City: "Ada Springs", Street1: "springs road"}}
	require.Equal(t, "in (redacted).", Redact("in Ada Springs Road.", s))
}

func TestRedactKeepsNothingOfWhatIsNoSentence(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{ShipTo: carrier.Address{Name: "Ada Jones"}}
	require.Empty(t, Redact(strings.Repeat("Ada Jones", 10_000), s))
	require.Empty(t, Redact("Ada", carrier.Shipment{ShipTo: carrier.Address{City: "\xff"}}))
	require.Empty(t, Redact("Ada", carrier.Shipment{ShipTo: carrier.Address{City: "\u0301"}}))
	require.Equal(t, "(redacted)", Redact(strings.Repeat("Ada Jones", 1000), s))
}
