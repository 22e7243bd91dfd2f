package conformance

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order"
	"waybill/outbox/problem"
	"waybill/test/accounts"
	"waybill/test/testfile"
)

// startWithFallbackPhone starts accounts with default settings and a fallback phone number. The company is EasyPost's
// carrier, and the currency is that of the UPS and FedEx accounts.
func startWithFallbackPhone(t *testing.T, company, currency string) *accounts.Set {
	t.Helper()
	const phone = ", fallback_phone: +1 775 555 0100"
	own := "currency: " + cmp.Or(currency, "USD") + ", secret_file: secret" + phone
	return accounts.Start(t, "carrier: USPS", "carrier: "+cmp.Or(company, "USPS"),
		"A12345, COMMON", "A12345, "+own, "012345670, COMMON", "012345670, "+own, "COMMON", "COMMON"+phone)
}

// listIndex matches an index in a JSON pointer.
var listIndex = regexp.MustCompile(`/\d+`)

// justifiedRefusals returns the reasons that are listed for a source, by the request's name and the field.
func justifiedRefusals(t *testing.T, source string) map[string]string {
	t.Helper()
	reasons, current := map[string]string{}, ""
	for line := range strings.Lines(testfile.Read(t, "testdata/refused-purchases.txt")) {
		line = strings.TrimSpace(line)
		switch f := strings.Split(line, " | "); {
		case line == "" || line[0] == '#':
		case len(f) == 1:
			current = line
			require.True(t, slices.ContainsFunc(purchaseSources, func(s purchaseSource) bool { return s.name == line }), "unknown source %s", line)
		case current == source:
			require.Len(t, f, 3, line)
			for name := range strings.FieldsSeq(f[0]) {
				for field := range strings.FieldsSeq(f[1]) {
					reasons[name+" "+field] = f[2]
				}
			}
		}
	}
	return reasons
}

// TestVendorsPurchasesAreAccepted validates, as an order, each purchase that a vendor accepted or published as a sample.
func TestVendorsPurchasesAreAccepted(t *testing.T) {
	t.Parallel()
	for _, source := range purchaseSources {
		t.Run(source.name, func(t *testing.T) {
			t.Parallel()
			justified := justifiedRefusals(t, source.name)
			if strings.HasPrefix(source.name, "purchases/") {
				skipWithout(t, source.name)
			}
			var report strings.Builder
			seen, listed, refused := map[string]bool{}, map[string]bool{}, 0
			source.read(t, source.name, func(name string, o translation) {
				o.OrderID, o.ParcelNo = "1001", 1
				body, err := json.Marshal(o, json.Deterministic(true))
				require.NoError(t, err)
				if seen[string(body)] {
					return
				}
				seen[string(body)] = true
				problems := checkTranslation(t, name, o, body)
				refused += min(1, len(problems))
				for _, p := range problems {
					key := name + " " + listIndex.ReplaceAllString(p.Pointer, "/*")
					if listed[key] {
						continue
					}
					listed[key] = true
					if justified[key] == "" {
						t.Errorf("%s is refused: %s %s", name, p.Pointer, p.Detail)
					} else {
						fmt.Fprintf(&report, "\n%s is refused: %s %s [%s]", name, p.Pointer, p.Detail, justified[key])
					}
				}
				if len(o.omitted) > 0 {
					fmt.Fprintf(&report, "\n%s was checked without: %s", name, strings.Join(o.omitted, ", "))
				}
			})
			require.NotEmpty(t, seen)
			t.Logf("%d of %d distinct requests are refused%s", refused, len(seen), &report)
			for key := range justified {
				require.True(t, listed[key], "%s is no longer refused: remove it from testdata/refused-purchases.txt", key)
			}
		})
	}
}

// checkTranslation returns the reasons for which the API refuses an order. An accepted order must keep its text.
func checkTranslation(t *testing.T, name string, o translation, body []byte) []carrier.FieldError {
	t.Helper()
	set := startWithFallbackPhone(t, o.company, o.currency)
	s, err := order.DecodeShipment(body, order.Choice{Carrier: o.kind}, set.Catalog, time.Now())
	if refusal, ok := errors.AsType[*problem.Error](err); ok && len(refusal.Document.Errors) > 0 {
		return refusal.Document.Errors
	}
	require.NoError(t, err, name)
	given := carrier.Shipment{ShipFrom: o.ShipFrom, ShipTo: o.ShipTo, ReturnAddress: o.ReturnAddress}
	copy(given.References[:], o.References)
	require.Empty(t, cutFields(given, s), "%s lost text", name)
	require.Empty(t, unsentText(t, set, o.kind, given, s), "%s lost text on its way to the carrier", name)
	return nil
}

// keeps reports whether after has all letters and digits of before, in order. Any letter may replace one outside ASCII.
func keeps(before, after string) bool {
	rest := []rune(after)
	for _, want := range before {
		if !unicode.IsLetter(want) && !unicode.IsDigit(want) {
			continue
		}
		i := slices.IndexFunc(rest, func(r rune) bool {
			return r == want || want > unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		})
		if i < 0 {
			return false
		}
		rest = rest[i+1:]
	}
	return true
}

var notDigits, notWords = regexp.MustCompile(`\D`), regexp.MustCompile(`[^\pL\pN]`)

// cutFields names the streets, unit numbers, people's names and references that normalisation shortened.
func cutFields(given, clean carrier.Shipment) (cut []string) {
	check := func(field, before, after string) {
		if !keeps(before, after) {
			cut = append(cut, fmt.Sprintf("%s: %q became %q", field, before, after))
		}
	}
	address := func(at string, before, after carrier.Address) {
		check(at+" street", before.Street1+before.Street2, after.Street1+after.Street2)
		check(at+" name", before.Name, after.Name)
		if before.Name == "" && after.Name != after.Company { // The company continues in the name, and must be whole.
			check(at+" divided company", before.Company, after.Company+after.Name)
			return
		}
		check(at+" digits of company", notDigits.ReplaceAllString(before.Company, ""), after.Company)
	}
	address("ship_from", given.ShipFrom, clean.ShipFrom)
	address("ship_to", given.ShipTo, clean.ShipTo)
	if given.ReturnAddress != nil {
		address("return_address", *given.ReturnAddress, *cmp.Or(clean.ReturnAddress, &carrier.Address{}))
	}
	check("references", given.References[0]+given.References[1], clean.References[0]+clean.References[1])
	return cut
}

// unsentText returns the recipient's street lines, the words of a person's name and the references that the adapter
// does not send. The simulator need not sell the label.
func unsentText(t *testing.T, set *accounts.Set, kind string, given, clean carrier.Shipment) []string {
	t.Helper()
	set.Buy(t.Context(), kind, clean)
	sent := notWords.ReplaceAllString(set.Sent(), "")
	texts := []string{clean.ShipTo.Street1, clean.ShipTo.Street2}
	if given.ShipTo.Name != "" {
		texts = append(texts, strings.Fields(clean.ShipTo.Name)...)
	}
	if given.References[0] != "" {
		texts = append(texts, clean.References[:]...)
	}
	return slices.DeleteFunc(texts, func(text string) bool { return strings.Contains(sent, notWords.ReplaceAllString(text, "")) })
}

func TestCutTextIsNoticed(t *testing.T) {
	t.Parallel()
	given := carrier.Shipment{
		ShipTo:     carrier.Address{Name: "Łucja Groß", Company: "Fable Stores 12 Limited", Street1: "12 Fable Street, Flat 3"},
		References: [2]string{"PO 4711"},
	}
	fitted := given
	fitted.ShipTo = carrier.Address{Name: "Lucja Gross", Company: "Fable Stores 12", Street1: "12 Fable Street", Street2: "Flat 3"}
	require.Empty(t, cutFields(given, fitted))
	for field, cut := range map[string]edit{
		"street":     func(s *carrier.Shipment) { s.ShipTo.Street2 = "Flat" },
		"name":       func(s *carrier.Shipment) { s.ShipTo.Name = "Lucja Gro" },
		"company":    func(s *carrier.Shipment) { s.ShipTo.Company = "Fable Stores 1" },
		"references": func(s *carrier.Shipment) { s.References[0] = "PO 471" },
	} {
		s := fitted
		cut(&s)
		require.Contains(t, strings.Join(cutFields(given, s), ""), field)
	}
}
