package trackingno

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The numbers are made up. The layouts were decoded from the labels in these recordings:
//
//   - USPS, FedEx and UPS: karrioapi/karrio at deea10f8568b, modules/connectors/*/tests/*/test_shipment.py.
//   - Easyship: karrioapi/community at 5522868b1375, plugins/easyship/tests/easyship/test_shipment.py.
//   - Ground Saver and ShipEngine: friendlycart/friendly_shipping at 9f0a93ff04e2, in spec/cassettes:
//     ups_json/labels/ground_saver_success.yml and shipengine/labels/success_inline_label.yml.
func TestCandidates(t *testing.T) {
	t.Parallel()
	const (
		usps   = "9400100000000000000015"
		saver  = "92612900000000000000000017"
		fedex  = "794600001234"
		ups    = "1ZA12345YW00000011"
		pdf417 = "[)>\x1e01\x1d0297201\x1d840\x1d03\x1d" + fedex + "0430\x1dFDE\x1d123456789\x1d027\x1d\x1d1/1\x1d4.00KG\x1dN\x1d1 Main St" +
			"\x1dPortland\x1dOR\x1dA Name\x1e06\x1d10ZEII08\x1d31Z1010000000000009720100" + fedex + "\x1d32Z02\x1d\x1e09\x1dFDX\x1d\x00\xff\x1e\x04"
	)
	for scanned, want := range map[string]string{
		// The Code 128 and Data Matrix codes of the USPS and Easyship labels.
		"42097201\x1d" + usps:       usps,
		"]C142097201\x1d" + usps:    usps,
		"]d242097201\x1d" + usps:    usps,
		"(420)97201(94)" + usps[2:]: usps,
		// ShipEngine's test label has a number without a valid prefix or check digit.
		"42097201\x1d7777777777777777777777": "7777777777777777777777",
		// The UPS and Ground Saver labels, and the postal barcode of the latter.
		"]C0" + ups:            ups,
		"42097201\x1d" + saver: saver,
		// The FedEx label. Its Code 128 has zeros for the number; field 31Z of its PDF417 has all 34 digits.
		"1010000000000009720100" + fedex: fedex,
		"]L2" + pdf417:                   fedex,
		// The Codabar on that label's air waybill copies.
		"B" + fedex + "0430D": fedex,
		fedex + "0430":        fedex,
		// No recording shows these. They follow couriers/usps.json and fedex.json of jkeen/tracking_number_data at b79ce4b.
		"420972011234\x1d" + usps:            usps,
		"420972019201\x1d" + usps:            usps,
		"42097201\x1d9261290000000000000013": "61290000000000000013",
		"9622001900000000000000" + fedex:     fedex,
		"9611020123456700000018":             "123456700000018",
		// Typed or pasted.
		" 1z a12 345 yw 0000 0011\r\n":           ups,
		"9400\u00a01000 0000 0000 0000 15\u200b": usps,
	} {
		require.Contains(t, Candidates(scanned), want, "%q", scanned)
		require.Contains(t, Candidates(strings.NewReplacer("\x1d", "", "\x1e", "").Replace(scanned)), want, "%q without separators", scanned)
	}

	require.Equal(t, []string{"42097201" + usps, usps}, Candidates("420 97201 "+usps))
	require.Equal(t, []string{"A\ufffd"}, Candidates("a\x00\xff"))
	require.Empty(t, Candidates(" \t"))
	// The last two are the routing barcodes of the UPS labels, which hold only a postal code.
	for _, text := range []string{usps, saver, fedex, ups, "AB-12/3", "420972011234", "42127610115"} {
		require.Equal(t, []string{text}, Candidates(text))
	}
}
