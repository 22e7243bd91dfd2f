package trackingno

import (
	"net/url"
	"regexp"
)

// page is a carrier's public tracking page. Its address is the prefix followed by the tracking number.
type page struct {
	carrier *regexp.Regexp
	prefix  string
}

func newPage(names, prefix string) page {
	return page{regexp.MustCompile(`(?i)^(?:` + names + `)(?:_|$)`), prefix}
}

var pages = []page{
	newPage(`usps(ship)?`, "https://tools.usps.com/go/TrackConfirmAction?tLabels="),
	newPage(`ups(dap|surepost)?`, "https://www.ups.com/track?loc=en_US&tracknum="),
	newPage(`fedex(default|smartpost)?`, "https://www.fedex.com/fedextrack/?trknbr="),
	newPage(`dhl(express|ecs)?`, "https://www.dhl.com/us-en/home/tracking.html?submit=1&tracking-id="),
	newPage(`canada_?post`, "https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor="),
	newPage(`ontrac`, "https://www.ontrac.com/tracking/?number="),
	newPage(`purolator`, "https://www.purolator.com/en/shipping/tracker?searchValue="),
}

// URL returns the public tracking page of a number, or "" if none is known. The first name that identifies a carrier
// decides, such as "UPSDAP" or "ups_ground". Without one, a number that only UPS or USPS can have issued decides.
func URL(number string, names ...string) string {
	switch {
	case number == "":
		return ""
	case ups.matches(number):
		names = append(names, "ups")
	case postal.matches(number):
		names = append(names, "usps")
	}
	for _, name := range names {
		for _, p := range pages {
			if p.carrier.MatchString(name) {
				return p.prefix + url.QueryEscape(number)
			}
		}
	}
	return ""
}
