package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func holds(g carrier.DangerousGoods) edit { return func(s *carrier.Shipment) { s.DangerousGoods = g } }

func iced(pounds int64) edit {
	return func(s *carrier.Shipment) { s.WeightG, s.DryIce = 5000, pounds*carrier.Pound }
}

func icedGrams(grams int64) edit {
	return func(s *carrier.Shipment) { s.WeightG, s.DryIce = 5000, grams*carrier.Gram }
}

func nobodySigns(s *carrier.Shipment) { s.Signature = carrier.SignatureNone }

func withinEurope(s *carrier.Shipment) {
	exported(s)
	s.ShipFrom, s.Customs = s.ShipTo, nil
}

func returnsToHawaii(s *carrier.Shipment) {
	s.ReturnAddress = new(s.ShipFrom)
	s.ReturnAddress.State, s.ReturnAddress.PostalCode = "HI", "96813"
}

func wine(s *carrier.Shipment)      { s.Alcohol = carrier.AlcoholToConsumer }
func wholesale(s *carrier.Shipment) { s.Alcohol = carrier.AlcoholToLicensee }

var (
	watch   = holds(carrier.LithiumUnmarked)
	laptop  = holds(carrier.LithiumIonInEquipment)
	camera  = holds(carrier.LithiumMetalWithEquipment)
	cells   = holds(carrier.LithiumGroundOnly)
	perfume = holds(carrier.LimitedQuantity)
)

var declaredGoods = []orderCase{
	// USPS's Labels API names the category of each code. Publication 52 requires 857 as well, and permits an adult
	// signature only for tobacco and vaping products (pe.usps.com/text/Pub52/pub52c3_004.htm). Its Packaging Instruction 9D
	// lets batteries fly in or with equipment, and accepts loose ones by surface. Section 724 bars ground-only goods from
	// Priority Mail. Keeping them within the contiguous states is Waybill's precaution, and follows UPS and FedEx.
	ordering("usps", "PRIORITY_MAIL_EXPRESS", "[857,818]", laptop),
	ordering("usps", "PRIORITY_MAIL", `"contentType":"HAZMAT"`, camera, goesTo("HI", "96813")).quoting("[857,818]"),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,816]", cells),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,831]", holds(" Limited_Quantity")),
	ordering("usps", "PRIORITY_MAIL", "/dangerous_goods", cells),
	ordering("usps", "MEDIA_MAIL", "/dangerous_goods", watch),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", holds("fireworks")),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", perfume, fromAlaska),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", perfume, goesTo("OR", "96813")),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", perfume, goesTo("PR", "00901")),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", perfume, returnsToHawaii),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,818]", laptop, returnsToHawaii),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", laptop, adultSigns),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/alcohol", wholesale),
	// Error 160135 allows 820 with a customs form, and error 160261 allows one category. 857 is no category: error 160247
	// lists them as 810 to 832, and the example labels in the International Labels API have both 857 and 820.
	ordering("usps", "PRIORITY_MAIL", "[857,820]", watch, goesTo("AE", "09012"), withCustoms),
	ordering("usps", "PRIORITY_MAIL", "/dangerous_goods", laptop, goesTo("AE", "09012"), withCustoms),
	ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "/dangerous_goods", watch, exported),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dry_ice", laptop, iced(2)),
	// 817 is for returned batteries, and 87 FR 73459 keeps used devices on the ground.
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,817]", laptop, asReturn),
	ordering("usps", "PRIORITY_MAIL", "/dangerous_goods", laptop, asReturn),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/dangerous_goods", perfume, asReturn),
	// Packaging Instruction 9A waives the shipper's declaration for dry ice only in surface mail.
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,819]", iced(8)),
	ordering("usps", "PRIORITY_MAIL", "/dry_ice", iced(2)),
	// 90 FR 8174 requires rigid outer packaging, except for batteries in boxed equipment (as summarised at
	// skolnik.com/blog/new-usps-hazmat-mailing-rules-now-in-effect).
	ordering("usps", "USPS_GROUND_ADVANTAGE", "/packaging", perfume, packedIn("CUBIC_SOFT_PACK")),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,831]", perfume, packedIn("CUBIC_PARCELS")),
	ordering("usps", "PRIORITY_MAIL", "/packaging", camera, packedIn("FLAT_RATE_ENVELOPE")),
	ordering("usps", "PRIORITY_MAIL", "[857,820]", watch, packedIn("CUBIC_SOFT_PACK")),
	ordering("easypost", "Priority", "/packaging", camera, packedIn("FlatRatePaddedEnvelope")),
	ordering("shipengine", "usps_priority_mail", "/packaging", camera, packedIn("flat_rate_envelope")),
	// 49 CFR 173.185(c)(2) requires it for batteries that are not installed, and FedEx's Service Guide of 2025 allows only
	// its boxes and tubes for batteries. Installed batteries in a pak may be lawful, so FedEx decides on them.
	ordering("fedex", "FEDEX_2_DAY", "/packaging", camera, packedIn("FEDEX_PAK")),
	ordering("easypost FedEx", "FEDEX_2_DAY", "/packaging", camera, packedIn("FedExPak")),
	ordering("fedex", "FEDEX_2_DAY", "FEDEX_TUBE", camera, packedIn("FEDEX_TUBE")),

	// A limited quantity may weigh 30 kg (66 lb) gross: PHMSA's interpretation 07-0067, and UPS's "Shipping Ammunition".
	// 49 CFR 173.185(c)(1)(vi) has the same limit for loose batteries. Section 349 of Publication 52 is reported to
	// allow only 5 lb of them. That limit is not enforced, because lithium_ground_only also covers used devices.
	ordering("usps", "USPS_GROUND_ADVANTAGE", "[857,816]", cells, weighs(30*carrier.Kilogram)),
	ordering("ups", "93", "HazMatTypeCode", perfume, weighs(30*carrier.Kilogram)).quoting(`"93"`),
	ordering("fedex", "FEDEX_GROUND", "LIMITED_QUANTITIES", perfume, weighs(30*carrier.Kilogram)),
	ordering("easypost", "GroundAdvantage", "LIMITED_QUANTITY", perfume, weighs(30*carrier.Kilogram)),
	ordering("ups", "03", "/weight_g", perfume, weighs(30*carrier.Kilogram+1)),
	ordering("sim", "ground", "/weight_g", cells, weighs(30*carrier.Kilogram+1)),

	// UPS's battery guide needs no contract for small batteries in or with equipment (reprinted at
	// ebikemarketplace.com/pages/how-to-ship-batteries-ups). On ups.com, "Shipping Ammunition" describes the limited quantity
	// exception: Ground, 48 states, a mark and no papers. "Hazardous Materials Service Definition" counts 3 Day Select as air.
	// No statement was found in which UPS or FedEx accepts loose batteries without a contract. niolson/polybag refuses them
	// at both (docs/issues/archive/special-services/issues/06 at 5ba8f1f97a62).
	ordering("ups", "01", `"Code":"01"`, camera),
	ordering("ups", "03", `"Code":"03"`, perfume),
	ordering("ups", "03", `"Code":"03"`, perfume, twoBoxes),
	ordering("ups", "03", "/dangerous_goods", cells),
	ordering("fedex", "FEDEX_GROUND", "/dangerous_goods", cells),
	ordering("easypost UPS", "Ground", "/dangerous_goods", cells),
	ordering("shipengine", "ups_ground", "/dangerous_goods", cells),
	ordering("ups", "03", "/dangerous_goods", perfume, returnsToHawaii),
	ordering("ups", "12", "/dangerous_goods", perfume),
	ordering("ups", "75", "/dangerous_goods", watch),
	ordering("ups", "03", "/dangerous_goods", laptop, asReturn),
	ordering("ups", "03", "/alcohol", wholesale),
	// UPS's specification has these fields. Its Rating API prices dry ice differently above "2.5 KGS or 5.5 LBS", and
	// shippingschool.com ("How to Ship Dry Ice with UPS") reports that this much may fly without a contract or papers.
	ordering("ups", "01", `"Weight":"5.5"},"RegulationSet"`, icedGrams(2500)),
	ordering("shipengine", "ups_next_day_air", `"dry_ice_weight":{"value":88,`, icedGrams(2500)),
	ordering("ups", "03", `"Weight":"5.6"},"RegulationSet"`, icedGrams(2500)),
	ordering("ups", "01", "/dry_ice", icedGrams(2501)),
	ordering("ups", "92", `"HazMatTypeCode":"01"`, perfume, weighs(6*carrier.Ounce)).quoting(`"OZS"`),
	ordering("ups", "93", "/dangerous_goods", laptop),
	ordering("ups", "01", `"Weight":"5"},"RegulationSet":"CFR"`, iced(5)),
	ordering("ups", "03", `"Weight":"6"},"RegulationSet":"CFR"`, iced(6)),
	ordering("ups", "01", "/dry_ice", iced(6)),
	ordering("ups", "03", "/dry_ice", iced(12)),
	ordering("ups", "03", "/dry_ice", iced(1), twoBoxes),

	// FedEx's specifications have these fields, and the Rate API requires KG for dry ice. Its API Reference Guide lists the
	// four Section II classes, and allows a limited quantity by Home Delivery. FedEx's production availability API offers
	// batteries by Ground and Home Delivery only as a subtype of DANGEROUS_GOODS. Like polybag (as above), Waybill declares
	// nothing for them there. Ground takes no hazardous materials to Alaska or Hawaii
	// (smallbusiness.fedex.com/shipping-hazardous-materials.html). FedEx requires an adult's signature for all alcohol, and
	// assigns it itself (Web Services guide of 2018, "Alcohol Shipping").
	ordering("fedex", "FEDEX_2_DAY", `"LITHIUM_METAL","batteryPackingType":"PACKED_WITH_EQUIPMENT"`, camera).quoting(`"packing":"PACKED_WITH_EQUIPMENT"`),
	ordering("fedex", "FEDEX_GROUND", `"FEDEX_GROUND"`, laptop),
	ordering("fedex", "GROUND_HOME_DELIVERY", `"GROUND_HOME_DELIVERY"`, laptop),
	// The API Reference Guide describes this option for Europe. Its use in the US is inferred.
	ordering("fedex", "GROUND_HOME_DELIVERY", "LIMITED_QUANTITIES_COMMODITIES", perfume),
	ordering("fedex", "PRIORITY_OVERNIGHT", `"dryIceWeight":{"units":"KG","value":2.268}`, iced(5)),
	ordering("fedex", "FEDEX_GROUND", `["SIGNATURE_OPTION","ALCOHOL"]`, wine, adultSigns, twoBoxes),
	ordering("fedex", "FEDEX_EXPRESS_SAVER", `"LICENSEE"`, wholesale),
	ordering("fedex", "FEDEX_GROUND", "/alcohol", wine),
	ordering("fedex", "FEDEX_GROUND", "/alcohol", wholesale, nobodySigns),
	ordering("fedex", "SMART_POST", "/alcohol", wholesale),
	ordering("fedex", "FEDEX_2_DAY", "/dangerous_goods", watch),
	ordering("fedex", "FEDEX_EXPRESS_SAVER", "/dangerous_goods", perfume),
	ordering("fedex", "GROUND_HOME_DELIVERY", "/dangerous_goods", perfume, goesTo("HI", "96813")),
	ordering("fedex", "FEDEX_GROUND", "/dangerous_goods", laptop, goesTo("AK", "99501")),

	// The options are in EasyPost/easypost-node at 21923961e16f. The CLASS_9 values are not: WooCommerce's iOS app
	// (ShippingLabelHazmatCategory) describes them with the names of USPS's categories.
	ordering("easypost", "Express", `"hazmat":"CLASS_9_NEW_LITHIUM_DEVICE"`, laptop),
	ordering("easypost", "GroundAdvantage", `"hazmat":"CLASS_9_USED_LITHIUM"`, watch, asReturn),
	ordering("easypost", "GroundAdvantage", `"dry_ice_weight":"32","hazmat":"CLASS_9_DRY_ICE"`, iced(2)),
	ordering("easypost UPS", "Ground", `"alcohol":true`, wine, adultSigns),
	ordering("easypost UPS", "Ground", "/alcohol", wholesale),
	ordering("easypost UPS", "Express", "/dangerous_goods", laptop),
	ordering("easypost OnTrac", "Ground", "/dangerous_goods", perfume),
	ordering("easypost FedEx", "FEDEX_GROUND", "/dangerous_goods", cells),
	ordering("easypost FedEx", "FEDEX_2_DAY", "/dangerous_goods", watch),
	ordering("easypost", "Priority", "/dangerous_goods", watch, goesTo("AE", "09012"), withCustoms),

	// ShipEngine marks USPS shipments (shipengine.com/docs/shipping/dangerous-goods), and USPS's category is optional.
	ordering("shipengine", "usps_ground_advantage", `"dangerous_goods":true`, perfume),
	ordering("shipengine", "usps_ground_advantage", `"dangerous_goods":true,"dry_ice":true`, iced(2)),
	ordering("shipengine", "ups_next_day_air", `"dry_ice_weight":{"value":80,"unit":"ounce"}`, iced(5)),
	ordering("shipengine", "fedex_ground", `"contains_alcohol":true`, wine, adultSigns),
	ordering("shipengine", "fedex_ground", "/dangerous_goods", perfume),
	ordering("easyship", "ground", "/dangerous_goods", watch),

	ordering("sim", "ground", `"limited_quantity"`, perfume),
	ordering("sim", "overnight", `"dry_ice_ng":453592370000`, iced(1)),
	ordering("sim", "express", `"licensee"`, wholesale),
	ordering("sim", "express", "/dangerous_goods", perfume),
	ordering("sim", "ground", "/dangerous_goods", cells, exported),
	ordering("sim", "ground", "/dangerous_goods", cells, returnsToHawaii),
}

func TestGoodsAreDeclaredOrRefused(t *testing.T) {
	t.Parallel()
	runCases(t, declaredGoods, func(t *testing.T, c carrier.Rater, s carrier.Shipment, _ carrier.Label) {
		require.True(t, isQuotedUnnamed(t, c, s))
		s.Service = ""
		require.Equal(t, "/service", pointers(c.Check(s)), "a quote for all services must be valid")
	})
}

func TestARefusalGivesItsCause(t *testing.T) {
	t.Parallel()
	for _, o := range []orderCase{
		ordering("ups", "02", "not a ground service", perfume),
		ordering("ups", "02", "at most 5.5 lb", iced(6)),
		ordering("ups", "03", "any return_address", perfume, returnsToHawaii),
		ordering("fedex", "FEDEX_GROUND", "48 contiguous states; these services accept it on this route: FEDEX_EXPRESS_SAVER,", iced(10), goesTo("AK", "99501")),
		ordering("ups", "11", "only for domestic US parcels that start in the 50 states\n", perfume, withinEurope),
		ordering("ups", "", "loose batteries", cells),
		ordering("ups", "92", "450 grams", perfume, weighs(100*carrier.Pound)),
		ordering("ups", "03", "30 kg", perfume, weighs(200*carrier.Pound)),
		ordering("sim", "ground", "same country", perfume, exported),
		ordering("sim", "ground", "48 contiguous", perfume, fromAlaska),
		ordering("sim", "express", "not a ground service", perfume),
		ordering("ups", "92", "450 grams (15.9 oz)", weighs(carrier.Pound)),
		ordering("fedex", "SMART_POST", "31751 grams (70 lb)", weighs(71*carrier.Pound)),
		ordering("usps", "PRIORITY_MAIL", "outside the 50 states", laptop, goesTo("PR", "00901")),
		ordering("usps", "PRIORITY_MAIL", "on a return", laptop, asReturn),
		ordering("usps", "", "any of this account's services", laptop, goesTo("PR", "00901")),
		ordering("easypost UPSDAP", "Ground", "choose another account", laptop),
	} {
		set := o.start(t)
		s, _ := o.normalized(set)
		var details strings.Builder
		for _, problem := range set.Adapter(o.kind()).Check(s) {
			fmt.Fprintln(&details, problem.Detail)
		}
		require.Contains(t, details.String(), o.sent)
	}
}

func TestEasyPostDeclaresBatteriesToFedEx(t *testing.T) {
	t.Parallel()
	o := ordering("easypost FedEx", "FEDEX_2_DAY", `"hazmat":"PRIMARY_PACKED"`, camera)
	set := o.start(t)
	s, problems := o.normalized(set)
	require.Empty(t, problems)
	set.Buy(t.Context(), "easypost", s)
	require.Contains(t, set.Sent(), o.sent)
	require.Empty(t, set.Sim.Entries(), "the simulator has only other carriers' rates")
}

func TestLedgerRecordsGoods(t *testing.T) {
	t.Parallel()
	for _, o := range []orderCase{
		ordering("sim", "ground", `["limited_quantity"]`, perfume),
		ordering("usps", "PRIORITY_MAIL", `["857","818"]`, laptop),
		ordering("ups", "01", `["5"]`, iced(5)),
		ordering("fedex", "FEDEX_GROUND", `["ALCOHOL"]`, wine, adultSigns),
		ordering("easypost", "GroundAdvantage", `["LIMITED_QUANTITY"]`, perfume),
		ordering("shipengine", "usps_ground_advantage", `["true","32"]`, iced(2)),
	} {
		set := o.start(t)
		s, _ := o.normalized(set)
		bought(t, set.Buy(t.Context(), o.kind(), s))
		ledger, err := os.ReadFile(filepath.Join(filepath.Dir(set.Path), "ledger"))
		require.NoError(t, err)
		require.Contains(t, string(ledger), `"goods":`+o.sent)
		require.NotContains(t, string(ledger), "return_address")
	}
}

// An adapter sends a stored order even if it would be refused today, so these orders reach the simulator.
func TestSimulatorRefusesIneligibleParcels(t *testing.T) {
	t.Parallel()
	heavy := weighs(67 * carrier.Pound)
	for _, o := range []orderCase{
		ordering("sim", "ground", "30 kg", cells, heavy),
		ordering("usps", "USPS_GROUND_ADVANTAGE", "30 kg", perfume, heavy),
		ordering("ups", "93", "30 kg", perfume, heavy),
		ordering("fedex", "FEDEX_GROUND", "30 kg", perfume, heavy),
		ordering("easypost", "GroundAdvantage", "30 kg", perfume, heavy),
		ordering("usps", "USPS_GROUND_ADVANTAGE", "rigid", perfume, packedIn("CUBIC_SOFT_PACK")),
		ordering("easypost", "GroundAdvantage", "rigid", cells, packedIn("SoftPack")),
		ordering("shipengine", "usps_ground_advantage", "rigid", iced(1), packedIn("thick_envelope")),
		ordering("ups", "01", "rigid", iced(1), packedIn("04")),
		ordering("ups", "01", "5.5 pounds", icedGrams(2501)),
		ordering("fedex", "FEDEX_2_DAY", "One Rate", packedIn("FEDEX_ENVELOPE_ONE_RATE"), weighs(11*carrier.Pound)),
		ordering("fedex", "FEDEX_2_DAY", "rigid", camera, packedIn("FEDEX_PAK")),
	} {
		set := o.start(t)
		s, problems := o.normalized(set)
		require.NotEmpty(t, problems)
		result := set.Buy(t.Context(), o.kind(), s)
		require.Equal(t, carrier.Rejected, result.Outcome, "%s: %s", o.account, result.Message)
		require.Contains(t, result.Message, o.sent, o.account)
	}
}
