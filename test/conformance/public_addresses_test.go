package conformance

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// addressAccount is a kind of account with a domestic and an international service.
type addressAccount struct{ kind, company, domestic, abroad string }

var addressAccounts = []addressAccount{
	{"usps", "", "USPS_GROUND_ADVANTAGE", "PRIORITY_MAIL_INTERNATIONAL"},
	{"ups", "", "03", "65"},
	{"fedex", "", "FEDEX_GROUND", "INTERNATIONAL_ECONOMY"},
	{"easypost", "USPS", "GroundAdvantage", "PriorityMailInternational"},
	{"easypost", "UPS", "Ground", "UPSSaver"},
	{"easypost", "FedEx", "FEDEX_GROUND", "INTERNATIONAL_ECONOMY"},
	{"shipengine", "USPS", "usps_ground_advantage", "usps_priority_mail_international"},
	{"shipengine", "UPS", "ups_ground", "ups_worldwide_saver"},
	{"shipengine", "FedEx", "fedex_ground", "fedex_international_economy"},
	{"easyship", "", "ground", ""},
}

// readAddresses returns the rows of a CSV file that have a street.
func readAddresses(t *testing.T, file string, address func(column func(string) string) carrier.Address) (list []carrier.Address) {
	t.Helper()
	skipWithout(t, file)
	rows, err := csv.NewReader(bytes.NewReader(vendorFile(t, file))).ReadAll()
	require.NoError(t, err)
	for _, row := range rows[1:] {
		a := address(func(name string) string {
			i := slices.Index(rows[0], name)
			require.NotEqual(t, -1, i, "%s has no column %s", file, name)
			return row[i]
		})
		if a.Street1 != "" {
			list = append(list, a)
		}
	}
	return list
}

func readBreweries(t *testing.T, inUS bool) []carrier.Address {
	t.Helper()
	return slices.DeleteFunc(readAddresses(t, "addresses/breweries.csv", func(column func(string) string) carrier.Address {
		return withStreets(carrier.Address{
			Company: column("name"), City: column("city"), State: column("state_province"), PostalCode: column("postal_code"),
			Country: column("country"), Phone: column("phone"),
		}, false, column("address_1"), column("address_2"), column("address_3"))
	}), func(a carrier.Address) bool { return (a.Country == "United States") != inUS })
}

func readHospitals(t *testing.T) []carrier.Address {
	t.Helper()
	return readAddresses(t, "addresses/hospitals.csv", func(column func(string) string) carrier.Address {
		return carrier.Address{
			Company: column("Facility Name"), Street1: column("Address"), City: column("City/Town"), State: column("State"),
			PostalCode: column("ZIP Code"), Country: "US", Phone: column("Telephone Number"),
		}
	})
}

// TestPublicAddressesAreAccepted requires that every account refuses under 1% of each list of US businesses. The
// addresses abroad have no target.
func TestPublicAddressesAreAccepted(t *testing.T) {
	t.Parallel()
	for _, data := range []struct {
		name   string
		abroad bool
		read   func(*testing.T) []carrier.Address
	}{
		{"US breweries", false, func(t *testing.T) []carrier.Address { return readBreweries(t, true) }},
		{"US hospitals", false, readHospitals},
		{"breweries abroad", true, func(t *testing.T) []carrier.Address { return readBreweries(t, false) }},
	} {
		t.Run(data.name, func(t *testing.T) {
			t.Parallel()
			list := data.read(t)
			require.NotEmpty(t, list)
			var report strings.Builder
			for _, account := range addressAccounts {
				set, service := startWithFallbackPhone(t, account.company, ""), account.domestic
				if data.abroad {
					service = account.abroad
				}
				if service == "" {
					continue
				}
				for _, to := range []struct{ name, person string }{{"person and company", "Ada Fable"}, {"company only", ""}} {
					refused, causes := measureAddresses(t, set, account.kind, service, to.person, list)
					share := 100 * float64(refused) / float64(len(list))
					result := fmt.Sprintf("%s, %s: %d of %d refused (%.2f%%)", strings.TrimSpace(account.kind+" "+account.company), to.name, refused, len(list), share)
					if !data.abroad && share >= 1 {
						t.Errorf("%s, but the target is under 1%%", result)
					}
					fmt.Fprintf(&report, "\n%s%s", result, causes)
				}
			}
			t.Log(&report)
		})
	}
}

// measureAddresses orders a label to each address. It returns how many are refused, and the causes with examples.
func measureAddresses(t *testing.T, set *accounts.Set, kind, service, person string, list []carrier.Address) (refused int, causes string) {
	t.Helper()
	byCause, now := map[string][]carrier.Address{}, time.Now()
	for _, to := range list {
		given := plain(kind)
		to.Name, to.Email = person, given.ShipTo.Email // The lists have no email addresses, and Easyship needs one.
		given.Service, given.ShipTo, given.Format = service, to, carrier.PDF
		s, _, problems := set.Normalize(kind, given, "1001", now)
		if slices.ContainsFunc(problems, func(p carrier.FieldError) bool { return p.Pointer == "/customs" }) {
			given.Customs = declaration()
			s, _, problems = set.Normalize(kind, given, "1001", now)
		}
		for _, p := range problems {
			cause := p.Pointer + " " + p.Detail
			byCause[cause] = append(byCause[cause], to)
		}
		if len(problems) > 0 {
			refused++
			continue
		}
		require.Empty(t, cutFields(given, s), kind)
		if person != "" && len(to.Street1+to.Street2) > 35 { // A shorter street fits on one line of every carrier.
			require.Empty(t, unsentText(t, set, kind, given, s), "%s does not send the whole address", kind)
		}
	}
	var text strings.Builder
	for _, cause := range slices.SortedFunc(maps.Keys(byCause), func(a, b string) int { return cmp.Or(len(byCause[b])-len(byCause[a]), strings.Compare(a, b)) }) {
		rows := byCause[cause]
		fmt.Fprintf(&text, "\n%6d %s", len(rows), cause)
		for _, a := range rows[:min(len(rows), 2)] {
			fmt.Fprintf(&text, "\n         %s", strings.Join([]string{a.Company, a.Street1, a.Street2, a.City, a.State, a.PostalCode, a.Country}, "|"))
		}
	}
	return refused, text.String()
}
