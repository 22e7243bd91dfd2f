package carrier_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// parseAddress reads name, company, two street lines, city, state, postal code and country, separated by bars.
func parseAddress(text string) carrier.Address {
	f := strings.Split(text, "|")
	return carrier.Address{Name: f[0], Company: f[1], Street1: f[2], Street2: f[3], City: f[4], State: f[5], PostalCode: f[6], Country: f[7]}
}

func TestOtherRecipient(t *testing.T) {
	t.Parallel()
	const ada = "Ada Jones|Depot|12 North Elm Street|Apartment 4B|Portland|OR|97205|US"
	street := func(line string) string { return "||" + line + "|||||" }
	for name, tt := range map[string]struct {
		ordered, stated string
		other           bool
	}{
		"NothingStated":       {ada, "|||||||", false},
		"Standardised":        {ada, "ADA JONES|DEPOT|12 N ELM ST APT 4-B||PORTLAND|OR|97205-1234|US", false},
		"SwappedLines":        {ada, "Ada Jones||#4B|12 N Elm St|Portland|OR|97205|US", false},
		"DroppedLine":         {ada, "Ada Jones||12 Elm St||Portland|OR|97205|US", false},
		"CorrectedCode":       {ada, "||||Portland|OR|97210|US", false},
		"CorrectedCity":       {ada, "||||West Slope|OR|97205|US", false},
		"CorrectedBoth":       {ada, "Ada Jones||12 N ELM ST||WEST SLOPE|OR|97225|US", false},
		"CorrectedState":      {ada, "||||Portland|WA|97205|US", false},
		"CityBesideTheName":   {ada, "Ada Jones||||West Slope|OR||US", false},
		"OtherPlus4":          {"||||||97205-1111|US", "||||||972052222|US", false},
		"LeadingZero":         {"||||||2134|US", "||||||02134|US", false},
		"CountryInTheCode":    {"||||||LV-1010|LV", "||||||1010|LV", false},
		"ShortenedCode":       {"||||||SW1A 1AA|GB", "||||||sw1a|GB", false},
		"CompanyAsName":       {ada, "DEPOT|||||||", false},
		"NameAsCompany":       {ada, "|Ada Jones||||||", false},
		"Initial":             {ada, "A. JONES|||||||", false},
		"Attention":           {ada, "ATTN ADA JONES|||||||", false},
		"CutName":             {"Mary-Ann O'Brien-Featherstonehaugh|||||||", "MARYANN OBRIENFEATHERS|||||||", false},
		"Accents":             {"José Müller||Große Straße 5||Köln||50667|DE", "JOSE MUELLER||GROSSE STR. 5||KOLN||50667|DE", false},
		"LostAccents":         {"Zoë Ångström||||Malmö|||SE", "Zo? ngstrm||||Malm?|||SE", false},
		"Transliterated":      {"山田太郎||丸の内1-2||東京||100-0005|JP", "TARO YAMADA||1-2 MARUNOUCHI||TOKYO||1000005|JP", false},
		"TerritoryAsCountry":  {"||||San Juan|PR|00901|US", "||||SAN JUAN|||PR", false},
		"TerritoryAsState":    {"||||San Juan||00901|PR", "||||SAN JUAN|PR||US", false},
		"CarriersStateCode":   {"||||Monterrey|NLE||MX", "||||MONTERREY|NL||MX", false},
		"AbbreviatedCity":     {"||||Saint Clair Heights|MI||US", "||||ST CLAIR HTS|MI||US", false},
		"NumberWords":         {street("One Fifth Avenue"), street("1 5TH AVE"), false},
		"JoinedNumber":        {street("35-20 73rd Street"), street("3520 73RD ST"), false},
		"Typo":                {street("12 Mian Stret"), street("12 MAIN ST"), false},
		"JoinedWords":         {street("12 Mc Arthur Road"), street("12 MCARTHUR RD"), false},
		"StreetByItsInitials": {street("12 Martin Luther King Boulevard"), street("12 MLK BLVD"), false},
		"Box":                 {street("Post Office Box 12"), street("PO BOX 12"), false},
		"RuralRoute":          {street("RR 2 Box 15"), street("4410 MILL RD"), false},
		"RuralToNumbered":     {street("RR 2 Box 15"), street("4410 5TH ST"), false},
		"SpelledOrdinal":      {street("12 Thirteenth Street"), street("12 13TH ST"), false},
		"OrdinalAndFloor":     {street("12 5th Avenue, 2nd Floor, Rear"), street("12 5TH AVE FL 2"), false},
		"CompletedDirection":  {street("12 N. Elm St"), street("12 NE ELM ST"), false},
		"SplitDirection":      {street("12 Elm St N.W."), street("12 ELM ST NORTHWEST"), false},
		"LetterIsNoDirection": {"||12 Elm St|4E||||", street("12 W ELM ST APT 4 E"), false},
		"HighwayOfTheUS":      {street("12 U.S. Highway 1"), street("12 N US HIGHWAY 1"), false},
		"NamedEntrance":       {"||12 Elm St|West entrance||||", street("12 E ELM ST"), false},
		"AbbreviatedCompany":  {"|Depot Corporation||||||", "|DEPOT CORP||||||", false},
		"InitialAndCutName":   {"Jo Featherstonehaugh-Cholmondeley|||||||", "J FEATHERSTONEHAUGH-CHOL|||||||", false},

		// EasyPost/easypost-python, tests/cassettes/test_refund_create.yaml.
		"EasyPostJoinsLines": {
			"Ada Jones||388 Townsend St|Apt 20|San Francisco|CA|94107|US", "ADA JONES||388 TOWNSEND ST APT 20||SAN FRANCISCO|CA|94107-1670|US", false,
		},
		// USPS/api-examples, the README and issue 25.
		"USPSAddsTheSuffix": {
			"Ada Jones||1100 Wyoming|Suite 150|St. Louis|MO|63118|US", "ADA JONES||STE 150|1100 WYOMING ST|SAINT LOUIS|MO|63118-2628|US", false,
		},
		// friendlycart/friendly_shipping, spec/cassettes/shipengine/validate_address/success.yml.
		"ShipEngineChangesSuffixAndCode": {
			"Ada Jones||123 Maple St|Suite 456|Richmond|VA|23224|US", "ADA JONES||123 MAPLE AVE STE 456||RICHMOND|VA|23226|US", false,
		},
		// Automattic/woocommerce-services, issue 2422.
		"EasyPostAddsTheDirection": {"Ada Jones||301 2nd||Austin|TX|78701|US", "Ada Jones||301 W 2nd St||Austin|TX|78701-4652|US", false},

		"OtherPerson":       {ada, "Bob Smith|Depot|12 North Elm Street|Apartment 4B|Portland|OR|97205|US", true},
		"Relative":          {ada, "Adam Jones|||||||", true},
		"ShorterName":       {"Paula Jones|Paula Jones Design||||||", "Paul Jones|||||||", true},
		"ShorterSurname":    {"Christopher Martinez|||||||", "Christopher Martin|||||||", true},
		"ShorterLongName":   {"Paula Featherstonehaugh|||||||", "Paul Featherstonehaugh|||||||", true},
		"ShorterAsCompany":  {"Paula Jones|||||||", "|Paul Jones||||||", true},
		"OtherDirection":    {street("12 North Elm"), street("12 South Elm"), true},
		"OtherQuadrant":     {street("12 E St NE"), street("12 E St NW"), true},
		"OtherGridStreet":   {street("100 W 200 S"), street("100 W 200 N"), true},
		"OtherSide":         {street("12 E Elm St Apt 4E"), street("12 E Elm St Apt 4W"), true},
		"OtherSpacedSide":   {street("12 Elm St Apt 4 E"), street("12 Elm St Apt 4 W"), true},
		"NamedForNumbered":  {street("12 5th Ave"), street("12 Oak St"), true},
		"NumberedForNamed":  {street("12 Oak St"), street("12 Fifth Ave"), true},
		"NumberedLikeHouse": {street("12 12th St"), street("12 Oak St"), true},
		"OtherSurname":      {ada, "Ada Smith|||||||", true},
		"NumberedName":      {"Customer 12|||||||", "Customer 1|||||||", true},
		"OtherCompany":      {"|Depot Inc||||||", "|Acme Inc||||||", true},
		"OtherScriptPerson": {"山田太郎|||||||", "佐藤花子|||||||", true},
		"OtherStreet":       {ada, "Ada Jones||12 North Oak Street|Apartment 4B|Portland|OR|97205|US", true},
		"OtherHouse":        {ada, "Ada Jones||120 North Elm Street|Apartment 4B|Portland|OR|97205|US", true},
		"HouseLikeTheUnit":  {ada, street("4 Elm Street"), true},
		"OtherUnit":         {ada, street("12 N ELM ST APT 4C"), true},
		"OtherLetter":       {street("12A Elm Street"), street("12B Elm Street"), true},
		"OtherAvenue":       {street("12 5th Avenue"), street("12 6th Avenue"), true},
		"SimilarStreet":     {street("12 Old Mill Road"), street("12 Old Oak Road"), true},
		"ForeignStreet":     {street("5 Rue de la Paix"), street("5 Rue de la Gare"), true},
		"OtherTown":         {ada, "Ada Jones||12 North Elm Street||Salem|OR|97301|US", true},
		"OnlyAnotherCity":   {ada, "||||Salem|OR||US", true},
		"SimilarCity":       {"||||San Jose|CA||US", "||||San Diego|CA||US", true},
		"OnlyAnotherCode":   {ada, "||||||97210|", true},
		"OtherState":        {ada, "Ada Jones||||Portland|ME||US", true},
		"OtherCountry":      {"||||London|||GB", "||||London|ON||CA", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, s := carrier.Label{ShipTo: new(parseAddress(tt.stated))}, carrier.Shipment{ShipTo: parseAddress(tt.ordered)}
			require.Equal(t, tt.other, carrier.OtherRecipient(l, s))
			require.Equal(t, tt.other, carrier.Mismatch(l, s) == "ship_to")
			require.False(t, carrier.OtherRecipient(carrier.Label{ShipTo: &s.ShipTo}, s))
		})
	}

	t.Run("SwappedReturn", func(t *testing.T) {
		t.Parallel()
		s := carrier.Shipment{ShipFrom: parseAddress(ada), ShipTo: parseAddress("Dispatch||1 Dock Road||Reno|NV|89501|US")}
		require.True(t, carrier.OtherRecipient(carrier.Label{ShipTo: &s.ShipFrom}, s))
		s.Return = true
		require.False(t, carrier.OtherRecipient(carrier.Label{ShipTo: &s.ShipFrom}, s))
		require.False(t, carrier.OtherRecipient(carrier.Label{ShipTo: &s.ShipTo}, s))
		require.True(t, carrier.OtherRecipient(carrier.Label{ShipTo: &carrier.Address{Name: "Bob Smith"}}, s))
	})
}

func TestSameHouse(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		ordered, stated, code string
		same                  bool
	}{
		"Renamed":            {"12 Fashion Ave Apt 4", "12 BROADWAY APT 4", "10001", true},
		"RenamedAndUnit":     {"12 6th Ave", "12 AVENUE OF THE AMERICAS STE 4", "10001", true},
		"NamedWithOtherCode": {"12 6th Ave", "12 AVENUE OF THE AMERICAS", "10013", true},
		"DroppedUnit":        {"12 Fashion Ave Apt 4", "12 W BROADWAY", "10001", true},
		"JoinedUnit":         {"12 Elm St Apt 1-204", "12 ELM ST APT 1204", "10001", true},
		"UnitForFloor":       {"12 Elm St, Floor 2, 200", "12 ELM ST STE 200", "10001", true},

		"OtherUnit":         {"12 Elm St Apt 4", "12 ELM ST APT 9", "10001", false},
		"UnitLikeTheStreet": {"12 5th Ave Apt 4", "12 5TH AVE APT 5", "10001", false},
		"OtherSide":         {"12 Elm St Apt 4E", "12 ELM ST APT 4W", "10001", false},
		"OtherDirection":    {"12 North Elm", "12 S ELM ST", "10001", false},
		"OtherHouse":        {"12 6th Ave", "14 AVENUE OF THE AMERICAS", "10001", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := func(street, code string) carrier.Address {
				return parseAddress("Ada Jones||" + street + "||New York|NY|" + code + "|US")
			}
			l, ordered := carrier.Label{ShipTo: new(address(tt.stated, tt.code))}, address(tt.ordered, "10001")
			require.Equal(t, tt.same, carrier.SameHouse(l, carrier.Shipment{ShipTo: ordered}))
			swapped := carrier.Shipment{ShipFrom: ordered, ShipTo: parseAddress("Dispatch||1 Dock Road||Reno|NV|89501|US"), Return: true}
			require.Equal(t, tt.same, carrier.SameHouse(l, swapped))
		})
	}
}
