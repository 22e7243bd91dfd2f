package trackingno

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The sources of the addresses:
//
//   - USPS, Canada Post, OnTrac and Purolator: tracking_url in couriers/*.json of jkeen/tracking_number_data at b79ce4b.
//   - USPS, FedEx and DHL's parameters: tracking_url in the connectors' utils.py of karrioapi/karrio at deea10f8568b.
//     Karrio links to DHL's Canadian site.
//   - UPS and FedEx: content/tracking/index.md of TheDoubleH/eshipguy.com.
func TestURL(t *testing.T) {
	t.Parallel()
	for names, want := range map[string]string{
		"usps USPS usps_priority_mail":    "https://tools.usps.com/go/TrackConfirmAction?tLabels=N1",
		"ups UPSDAP ups_ground":           "https://www.ups.com/track?loc=en_US&tracknum=N1",
		"fedex FedExDefault fedex_ground": "https://www.fedex.com/fedextrack/?trknbr=N1",
		"DHLExpress DhlEcs dhl_express":   "https://www.dhl.com/us-en/home/tracking.html?submit=1&tracking-id=N1",
		"CanadaPost canada_post_priority": "https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor=N1",
		"OnTrac":                          "https://www.ontrac.com/tracking/?number=N1",
		"Purolator":                       "https://www.purolator.com/en/shipping/tracker?searchValue=N1",
		"sim ground upstate pick_ups":     "",
	} {
		for name := range strings.FieldsSeq(names) {
			require.Equal(t, want, URL("N1", "", name), name)
		}
	}
	require.Equal(t, "https://www.fedex.com/fedextrack/?trknbr=0a%26b%3D%23%2F%22%3C%25%0A", URL("0a&b=#/\"<%\n", "fedex"))
	require.Empty(t, URL("", "ups"))

	require.Contains(t, URL("1Z999AA10123456784"), "www.ups.com")
	require.Contains(t, URL("9400100208303109500713"), "usps.com")
	require.Contains(t, URL("9400100208303109500713", "fedex"), "fedex.com", "the seller tracks the whole journey")
	require.Empty(t, URL("9400100208303109500714"), "a wrong check digit")
	require.Empty(t, URL("794953535000"), "other carriers than FedEx use 12 digits too")
}
