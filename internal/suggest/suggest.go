// Package suggest finds the valid name that a mistyped one was probably meant to be.
package suggest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hbollon/go-edlib"
)

// maxLength bounds the work for input from the network. No valid name is that long.
const maxLength = 100

// separators are ignored, so that shipTo, ship-to and "ship to" all match ship_to.
var separators = strings.NewReplacer("_", "", "-", "", " ", "")

// addressFields maps other systems' names for the parts of an address to Waybill's. Orders and carriers.yaml both have addresses.
var addressFields = map[string]string{
	"zip": "postal_code", "zipcode": "postal_code", "postcode": "postal_code",
	"street": "street1", "address": "street1", "address1": "street1", "addressline1": "street1", "line1": "street1",
	"streetno": "street1", "address2": "street2", "addressline2": "street2", "line2": "street2", "street3": "street2",
	"citylocality": "city", "province": "state", "region": "state", "stateprovince": "state", "countrycode": "country",
	"companyname": "company", "firstname": "name", "lastname": "name", "phonenumber": "phone",
	"isresidential": "residential", "addressresidentialindicator": "residential",
}

// Nearest returns the name that typed stands for in an address, or else the one that is spelled most alike. It reports
// false if no name is close enough to be a likely typing mistake. Case and separators are ignored, and the first
// name wins a tie.
func Nearest(typed string, names []string) (string, bool) {
	if len(typed) > maxLength {
		return "", false
	}
	typed = fold(typed)
	if name, ok := addressFields[typed]; ok && slices.Contains(names, name) {
		return name, true
	}
	nearest, least := "", min(len(typed)/3, 3)+1
	for _, name := range names {
		if distance := edlib.OSADamerauLevenshteinDistance(typed, fold(name)); distance < least {
			nearest, least = name, distance
		}
	}
	if nearest != "" {
		return nearest, true
	}
	// The last resort is the only name that begins alike, as daily_spend_limit does with daily_spend_limit_cents.
	related := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		common := min(len(typed), len(fold(name)))
		return 2*common <= max(len(typed), len(fold(name))) || typed[:common] != fold(name)[:common]
	})
	if len(related) != 1 {
		return "", false
	}
	return related[0], true
}

// Hint returns a sentence that suggests the nearest name, with a leading space, or "" if no name is close.
func Hint(typed string, names []string) string {
	if name, ok := Nearest(typed, names); ok {
		return fmt.Sprintf(" Did you mean %q?", name)
	}
	return ""
}

func fold(name string) string { return strings.ToLower(separators.Replace(name)) }
