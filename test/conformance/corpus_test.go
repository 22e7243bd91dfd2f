package conformance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nyaruka/phonenumbers/v2"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/test/accounts"
	"waybill/test/testfile"
)

// corpusServices holds each account's international service.
var corpusServices = map[string]string{
	"usps": "PRIORITY_MAIL_INTERNATIONAL", "ups": "65", "fedex": "FEDEX_INTERNATIONAL_PRIORITY", "shipengine": "usps_priority_mail_international",
}

// corpusPlace is one line of a corpus file.
type corpusPlace struct {
	address carrier.Address

	// refused holds the fields that each account must refuse. The vendors' rules are:
	//   - city: at most 28 characters at USPS, 30 at UPS and 35 at FedEx.
	//   - street1: FedEx prints two lines of 35 characters. ShipEngine documents no limit, so FedEx's applies.
	//   - street1 and city: labels are printed in Latin-1.
	//   - postal_code: FedEx needs one in its postal aware countries.
	refused map[string][]string
}

func readPlaces(t *testing.T, name string) (places []corpusPlace) {
	t.Helper()
	content := testfile.Read(t, "testdata/"+name)
	for line := range strings.Lines(content) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		f := strings.Split(strings.TrimSpace(line)+"|", "|")
		p := corpusPlace{
			address: carrier.Address{Country: f[0], State: f[1], City: f[2], PostalCode: f[3], Street1: f[4], Street2: f[5]},
			refused: map[string][]string{},
		}
		for refusal := range strings.FieldsSeq(f[6]) {
			kind, fields, _ := strings.Cut(refusal, ":")
			for field := range strings.SplitSeq(fields, ",") {
				p.refused[kind] = append(p.refused[kind], "/ship_to/"+field)
			}
		}
		places = append(places, p)
	}
	return places
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// withContact adds a person and a phone number in one of the usual formats, and varies the state's case.
func withContact(r *rand.Rand, c *catalog.Catalog, a carrier.Address) carrier.Address {
	a.Name = pick(r, "Ada Fable", "Zoë O’Quill", "Nguyễn Thị Mây", "Łucja Żuraw", "José María de la Nube", "Søren Ærø", "Şirin Yıldız", "Wren")
	a.Company = pick(r, "", "", "Fable & Söhne GmbH", "Atelier « Plume »")
	a.Email = pick(r, "", "ada@example.org", " First.Last+shop@mail.example.org ")
	a.State = pick(r, strings.ToUpper, strings.ToLower, strings.TrimSpace)(a.State)
	s, _, _ := c.Normalize("sim", carrier.Shipment{ShipTo: a}, "", time.Now())
	number := phonenumbers.GetExampleNumberForTypeInRegion(s.ShipTo.Country, pick(r, phonenumbers.MOBILE, phonenumbers.FIXED_LINE))
	if len(phonenumbers.Format(number, phonenumbers.E164)) <= 10 { // FedEx needs ten digits.
		number = phonenumbers.GetExampleNumberForTypeInRegion(s.ShipTo.Country, phonenumbers.MOBILE)
	}
	a.Phone = phonenumbers.Format(number, pick(r, phonenumbers.NATIONAL, phonenumbers.INTERNATIONAL, phonenumbers.E164))
	a.Phone = strings.ReplaceAll(a.Phone, " ", pick(r, " ", "-", ".", "\u00a0", "ー"))
	return a
}

func corpusOrder(r *rand.Rand, kind string, from, to carrier.Address) carrier.Shipment {
	s := plain(kind)
	s.Service, s.ShipFrom, s.ShipTo, s.Format = corpusServices[kind], from, to, pick(r, carrier.PDF, carrier.ZPL)
	s.WeightG = 700 + r.Int64N(9000)
	s.Customs = &carrier.Customs{Contents: pick(r, "merchandise", "gift", "sample"), Buyer: "business", Currency: "USD"}
	if from.Country == "US" {
		s.Customs.ExportFiling.Exemption = "30.37(a)"
	}
	for range 1 + r.IntN(3) {
		s.Customs.Items = append(s.Customs.Items, carrier.CustomsItem{
			Description: pick(r, "Men’s cotton T-shirt", "Café au lait bowl", "Wool socks – 3 pairs"), Quantity: 1 + r.Int64N(4),
			UnitValueCents: 500 + r.Int64N(2500), NetWeightG: 50 + r.Int64N(150),
			HSCode: pick(r, "6109.10", "6912004810", "6115 94"), Origin: pick(r, "US", "cn", "Portugal"),
		})
	}
	return s
}

// checkOrder requires that an order is refused for exactly the given fields, or else is bought.
func checkOrder(t *testing.T, set *accounts.Set, kind string, order carrier.Shipment, refused []string) {
	t.Helper()
	name := fmt.Sprintf("%s from %s to %s, %s", kind, order.ShipFrom.Country, order.ShipTo.City, order.ShipTo.Country)
	s, _, problems := set.Normalize(kind, order, "1001", time.Now())
	require.ElementsMatch(t, refused, strings.Fields(pointers(problems)), "%s: %v", name, problems)
	if len(refused) > 0 {
		return
	}
	again, changed, _ := set.Normalize(kind, s, "1001", time.Now())
	require.Empty(t, changed, name)
	require.Equal(t, s.ShipTo, again.ShipTo, name)
	result := set.Buy(t.Context(), kind, s)
	require.Equal(t, carrier.Bought, result.Outcome, "%s: %s: %s", name, result.Code, result.Message)
	set.Exchanges()
}

func TestOrdinaryInternationalOrders(t *testing.T) {
	t.Parallel()
	places := readPlaces(t, "destinations.txt")
	require.GreaterOrEqual(t, 2*len(places), 120)
	for kind := range corpusServices {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set, r := accounts.Start(t), rand.New(rand.NewPCG(1, 1))
			for _, p := range slices.Concat(places, places) {
				checkOrder(t, set, kind, corpusOrder(r, kind, plain(kind).ShipFrom, withContact(r, set.Catalog, p.address)), p.refused[kind])
			}
		})
	}
}

func TestOrdersFromWarehousesAbroad(t *testing.T) {
	t.Parallel()
	places := readPlaces(t, "warehouses.txt")
	require.GreaterOrEqual(t, len(places)/2, 12)
	for kind := range corpusServices {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set, r := accounts.Start(t), rand.New(rand.NewPCG(2, 2))
			for route := range slices.Chunk(places, 2) {
				order := corpusOrder(r, kind, withContact(r, set.Catalog, route[0].address), withContact(r, set.Catalog, route[1].address))
				if kind == "shipengine" {
					order.Service = "fedex_ground" // The simulator has no international courier service.
				}
				if kind == "usps" { // USPS accepts parcels only in the US.
					_, _, problems := set.Normalize(kind, order, "1001", time.Now())
					require.Contains(t, pointers(problems), "/ship_from/country")
					continue
				}
				checkOrder(t, set, kind, order, route[1].refused[kind])
			}
		})
	}
}
