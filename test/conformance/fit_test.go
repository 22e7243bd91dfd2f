package conformance

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

const (
	hospital   = "Hill Country Regional Medical Center and Children's Clinic"
	laboratory = "Lakeshore State University Chemistry - Dr. Ines Valcourt"
	longName   = "Maria de los Angeles Fernandez Rodriguez"
)

func toCompany(name, company string) edit {
	return func(s *carrier.Shipment) { s.ShipTo.Name, s.ShipTo.Company = name, company }
}

func toStreet(first, second string) edit {
	return func(s *carrier.Shipment) { s.ShipTo.Street1, s.ShipTo.Street2 = first, second }
}

func referring(length int) edit {
	return func(s *carrier.Shipment) { s.References[1] = strings.Repeat("R", length) }
}

func withItem(change func(*carrier.CustomsItem)) edit {
	return func(s *carrier.Shipment) { change(&s.Customs.Items[0]) }
}

var (
	threeLines  = toStreet("1200 Northwest Commonwealth Avenue", "Research Triangle Technology Park, Building Seven, Suite 4100")
	asDocuments = func(s *carrier.Shipment) { s.Customs.Contents = "documents" }
	valueless   = withItem(func(i *carrier.CustomsItem) { i.UnitValueCents = 0 })
	weightless  = withItem(func(i *carrier.CustomsItem) { i.NetWeightG = 0 })
	numerous    = withItem(func(i *carrier.CustomsItem) { i.Quantity, i.UnitValueCents = 10_000, 2 })
	vague       = withItem(func(i *carrier.CustomsItem) { i.Description = "Gift" })
	explained   = func(s *carrier.Shipment) {
		s.Customs.Explanation = "Returned to its owner after a repair under warranty"
	}
)

// fitted lists orders that only their carrier may refuse, each beside the similar orders that Waybill must refuse.
var fitted = []orderCase{
	ordering("ups", "03", `"Name":"Hill Country Regional Medical"`, toCompany("Ada Jones", hospital)),
	ordering("usps", "PRIORITY_MAIL", `"firm":"Hill Country Regional Medical Center and"`, toCompany("", hospital)),
	ordering("ups", "03", `"AttentionName":"Chemistry - Dr. Ines Valcourt"`, toCompany("", laboratory)),
	ordering("fedex", "FEDEX_GROUND", `"personName":"Center and Children's Clinic Suite 410"`, toCompany("", hospital+" Suite 410")),
	ordering("ups", "03", "/ship_to/name", toCompany(longName, hospital)),
	ordering("ups", "03", "/ship_to/name", toCompany(longName, longName)),
	ordering("fedex", "FEDEX_GROUND", longName, toCompany(longName, longName)),
	ordering("ups", "03", "/ship_to/company", toCompany("", hospital+" Suite 410")),

	// FedEx's specification ignores lines after the third, and prints 30 characters of each line for Ground Economy.
	ordering("fedex", "FEDEX_GROUND", `"Research Triangle Technology Park,","Building Seven, Suite 4100"]`, threeLines),
	ordering("fedex", "FEDEX_GROUND", "/ship_to/street2", toStreet(strings.Repeat("Long ", 7), strings.Repeat("Long ", 15))),
	ordering("fedex", "SMART_POST", "/ship_to/street2", threeLines),

	ordering("ups", "03", "531 Beebe St", toStreet("P O Box 428, 531 Beebe St", "")),
	ordering("ups", "03", "/ship_to/street1", toStreet("PO Box 428-12A", "Receiving")),

	ordering("ups", "65", `"CountryCode":"GB"`, travels(reno, "Scotland||EH1 1AA"), withCustoms),

	// FedEx's certification cases have Mexican addresses without a state, and payers without a postal code.
	ordering("fedex", "INTERNATIONAL_ECONOMY", `"countryCode":"MX"`, travels(reno, "MX||72000"), withCustoms),
	ordering("fedex", "INTERNATIONAL_ECONOMY", "/ship_to/state", travels(reno, "MX|Atlantis|72000"), withCustoms),
	ordering("fedex", "FEDEX_GROUND", "THIRD_PARTY", billedWithoutPostalCode),
	ordering("ups", "03", "/billing/postal_code", billedWithoutPostalCode),

	// The lengths of references are in UPS's specification, and in ShipEngine's under label_messages.
	ordering("ups", "03", strings.Repeat("R", 35), referring(35)),
	ordering("ups", "03", "/references/1", referring(36)),
	ordering("shipengine", "usps_priority_mail", strings.Repeat("R", 60), referring(60)),
	ordering("shipengine", "fedex_ground", "/references/1", referring(31)),
	ordering("usps", "PRIORITY_MAIL", "/references/1", referring(31)),

	// Only USPS's specification and error 160050 have these rules.
	ordering("ups", "65", `"Number":"10000"`, exported, numerous, vague, explained),
	ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "/customs/items/0/quantity", travels(reno, leeds), withCustoms, numerous),
	ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "/customs/items/0/description", travels(reno, leeds), withCustoms, vague),
	ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "/customs/explanation", travels(reno, leeds), withCustoms, explained),

	ordering("fedex", "INTERNATIONAL_ECONOMY", `"isDocumentOnly":true`, exported, asDocuments, valueless),
	ordering("fedex", "INTERNATIONAL_ECONOMY", "/customs/items/0/unit_value_cents", exported, valueless),
	ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "/customs/items/0/unit_value_cents", travels(reno, leeds), withCustoms, asDocuments, valueless),
	ordering("ups", "65", "InternationalForms", exported, weightless),
	ordering("fedex", "INTERNATIONAL_ECONOMY", "/customs/items/0/net_weight_g", exported, weightless),

	// USPS's specification has a sample with a return address and a customs form.
	ordering("usps", "PRIORITY_MAIL", `"returnAddress"`, goesTo("AE", "09001"), withCustoms, returnsToSender),
	ordering("easypost", "Priority", `"return_address"`, goesTo("AE", "09001"), withCustoms, returnsToSender),
	ordering("shipengine", "usps_priority_mail", `"return_to"`, goesTo("AE", "09001"), withCustoms, returnsToSender),
}

func billedWithoutPostalCode(s *carrier.Shipment) {
	s.Billing = &carrier.Billing{Payer: carrier.ThirdParty, Account: "654321", Country: "US"}
}

func TestOnlyNecessaryRulesRefuse(t *testing.T) {
	t.Parallel()
	for i, o := range fitted {
		t.Run(fmt.Sprint(i, " ", o.account), func(t *testing.T) {
			t.Parallel()
			set := o.start(t)
			s, problems := o.normalized(set)
			if o.refused() {
				require.Equal(t, o.sent, problems)
				return
			}
			require.Empty(t, problems)
			bought(t, set.Buy(t.Context(), o.kind(), s))
			require.Contains(t, set.Sent(), o.sent)
		})
	}
}

func TestEveryAccountFitsALongCompany(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		s := plain(kind)
		s.ShipFrom.Company, s.ShipTo.Name, s.ShipTo.Company = hospital, "", hospital
		stored, changed, problems := set.Normalize(kind, s, "1", time.Now())
		require.Empty(t, problems)
		require.Subset(t, changed, []string{"/ship_from/company", "/ship_to/company", "/ship_to/name"})
		require.Equal(t, hospital, stored.ShipTo.Company+" "+stored.ShipTo.Name)
		require.Equal(t, s.ShipFrom.Name, stored.ShipFrom.Name)
		require.True(t, strings.HasPrefix(hospital, stored.ShipFrom.Company+" "), stored.ShipFrom.Company)
		require.Equal(t, s.ShipFrom.Street1, stored.ShipFrom.Street1)
		bought(t, set.Buy(t.Context(), kind, stored))

		_, changed, _ = set.Normalize(kind, stored, "1", time.Now())
		require.Empty(t, changed)
	})
}

func TestShorteningLosesNothingForDelivery(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for company, want := range map[string]string{
		"Hill Country Regional Medical Group":         "Hill Country Regional Medical Group",
		"Hill Country Regional Medical Group Inc":     "Hill Country Regional Medical Group",
		"2 Witches Winery and Brewing Company":        "2 Witches Winery and Brewing",
		"Bear Republic Pub & Restaurant - Lakeside":   "Bear Republic Pub & Restaurant",
		"Brauerei Müller & Söhne Weißbräu Großhandel": "Brauerei Müller & Söhne Weißbräu",
		"St. Joseph-Candler-Memorial-Regional-Clinic": "St. Joseph-Candler-Memorial-Regiona",

		"Hill Country Regional Medical Center Store 12": "",
		"Hill Country Regional Medical Ward 5B":         "",
		"Hill Country Regional Medical Wd. 5B":          "",
		"Hill Country Regional Medical Center, Suite B": "",
		"Hill Country Regional Medical Center Dock B":   "",
		"Hill Country Medical Center FAO Ada Jones":     "",
		"Hill Country Medical Center c/o Ada Jones":     "",
		"Hill Country Medical Center, Attn: Ada Jones":  "",
	} {
		s := plain("ups")
		s.ShipTo.Company = company
		stored, _, problems := set.Normalize("ups", s, "1", time.Now())
		if want == "" {
			require.Equal(t, "/ship_to/company", pointers(problems), company)
			require.Contains(t, problems[0].Detail, "street2")
		} else {
			require.Empty(t, problems, company)
			require.Equal(t, want, stored.ShipTo.Company)
		}
	}
}

// A street that fits two lines must keep its bytes, and an earlier worker must not get one that needs three.
func TestFedExUsesItsThirdLineOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	set, random, lines := accounts.Start(t), rand.New(rand.NewPCG(98, 1)), map[int]int{}
	words := func() (text string) {
		for range 1 + random.IntN(9) {
			text += strings.Repeat("x", 1+random.IntN(12)) + " "
		}
		return text
	}
	for range 2000 {
		street := toStreet(words(), words())
		s, twoLines := plain("fedex"), plain("easypost")
		street(&s)
		street(&twoLines)
		stored, _, problems := set.Normalize("fedex", s, "1", time.Now())
		want, _, tooLong := set.Normalize("easypost", twoLines, "1", time.Now())
		switch {
		case len(tooLong) == 0:
			lines[2]++
			require.Empty(t, problems)
			require.Equal(t, []string{want.ShipTo.Street1, want.ShipTo.Street2}, []string{stored.ShipTo.Street1, stored.ShipTo.Street2})
		case len(problems) == 0:
			lines[3]++
			require.Equal(t, strings.Fields(s.ShipTo.Street1+s.ShipTo.Street2), strings.Fields(stored.ShipTo.Street1+" "+stored.ShipTo.Street2))
		}
	}
	require.Len(t, lines, 2)
}

func TestANeedlessDeclarationIsLeftOut(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		s, now := plain(kind), time.Now()
		s.Format = carrier.PNG // USPS has no PNG with a declaration.
		want, _, _ := set.Normalize(kind, s, "1", now)
		withCustoms(&s)
		stored, changed, problems := set.Normalize(kind, s, "1", now)
		require.Empty(t, problems)
		require.Contains(t, changed, "/customs")
		require.Equal(t, want, stored)
	})
}

func TestADeclarationThatMayBeNeededIsKept(t *testing.T) {
	t.Parallel()
	for _, o := range []orderCase{
		ordering("usps", "PRIORITY_MAIL", "", goesTo("AE", "09001")),
		ordering("usps", "PRIORITY_MAIL", "", goesTo("PR", "00901")),
		ordering("ups", "03", "", goesTo("PR", "00901")),
		ordering("ups", "11", "", travels(leeds, belfast)),
		ordering("sim", "ground", "", goesTo("", "96910")),
	} {
		o.edits = append(o.edits, withCustoms)
		s, problems := o.normalized(o.start(t))
		require.Empty(t, problems)
		require.NotNil(t, s.Customs, o.account)
	}
}
