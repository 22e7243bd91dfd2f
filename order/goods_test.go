package order

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/order/ordertest"
	"waybill/outbox/problem"
)

// The oracle in this file restates the sources of test/conformance/goods_test.go, and uses none of the adapters' tables.

type drawnWeight struct {
	value float64
	unit  string
}

func (w drawnWeight) String() string {
	return fmt.Sprintf(`{"value": %v, "unit": %q}`, w.value, w.unit)
}

// boundary has a weight at or just below a limit in every unit, followed by one just above it. Whole pounds that a
// shop has rounded to grams, such as 4536 g, count as pounds.
type boundary [8]drawnWeight

var (
	thirtyKilos = boundary{{30000, "g"}, {30, "kg"}, {66.13, "lb"}, {1058.2, "oz"}, {30001, "g"}, {30.001, "kg"}, {66.14, "lb"}, {1058.3, "oz"}}
	tenPounds   = boundary{{4536, "g"}, {4.536, "kg"}, {10, "lb"}, {160, "oz"}, {4537, "g"}, {4.537, "kg"}, {10.01, "lb"}, {160.1, "oz"}}
	fiftyPounds = boundary{{22680, "g"}, {22.68, "kg"}, {50, "lb"}, {800, "oz"}, {22681, "g"}, {22.681, "kg"}, {50.01, "lb"}, {800.1, "oz"}}
	upsDryIce   = boundary{{2500, "g"}, {2.5, "kg"}, {5.51, "lb"}, {88.1, "oz"}, {2501, "g"}, {2.501, "kg"}, {5.52, "lb"}, {88.2, "oz"}}
)

func (b boundary) exceededBy(w drawnWeight) bool { return slices.Contains(b[4:], w) }

// drawnPackaging lists codes by service, with the kind of packaging.
var drawnPackaging = map[string][][2]string{
	"USPS_GROUND_ADVANTAGE": {{"CUBIC_SOFT_PACK", "soft"}, {"CUBIC_PARCELS"}},
	"PRIORITY_MAIL":         {{"padded_flat_rate_envelope", "soft"}, {"MD_FLAT_RATE_BOX"}},
	"GroundAdvantage":       {{"SoftPack", "soft"}, {"Flat", "soft"}, {"Parcel"}},
	"Priority":              {{"FlatRateLegalEnvelope", "soft"}, {"SmallFlatRateBox"}},
	"usps_ground_advantage": {{"thick_envelope", "soft"}, {"letter", "soft"}, {"package"}},
	"usps_priority_mail":    {{"flat_rate_envelope", "soft"}, {"medium_flat_rate_box"}},
	"FEDEX_2_DAY":           {{"FEDEX_ENVELOPE_ONE_RATE", "10 lb"}, {"FEDEX_PAK_ONE_RATE", "50 lb"}},
	"01":                    {{"04", "soft"}},
	"03":                    {{"04", "soft"}},
	"93":                    {{"04", "soft"}, {"21"}},
	"NextDayAir":            {{"Pak", "soft"}, {"UPSLetter", "soft"}, {"MediumExpressBox"}},
	"ups_next_day_air":      {{"ups_express_pak", "soft"}, {"ups_letter", "soft"}},
	"fedex_2day":            {{"fedex_envelope_onerate", "10 lb"}, {"fedex_small_box_onerate", "50 lb"}},
}

var drawnPlaces = map[string]string{"OR": "97205", "AK": "99501"}

// goodsOrder is valid unless it breaks a rule about goods or packaging.
type goodsOrder struct {
	route

	goods, state, signature, packaging, packagingKind string
	limit                                             boundary
	weights                                           []drawnWeight
	ice                                               drawnWeight
}

func oneOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func drawGoodsOrder(r *rand.Rand) goodsOrder {
	o := goodsOrder{route: ordertest.Draw(r).Routes[0], state: oneOf(r, "OR", "OR", "AK"), ice: oneOf(r, upsDryIce[:]...), limit: thirtyKilos}
	if o.Service == "92" || o.Service == "SMART_POST" { // These services have other limits on weights and signatures.
		return drawGoodsOrder(r)
	}
	o.goods = oneOf(r, "", "lithium_unmarked", "lithium_ion_in_equipment", "lithium_ion_with_equipment", "lithium_metal_in_equipment",
		"lithium_metal_with_equipment", "lithium_ground_only", "limited_quantity", "dry_ice", "consumer", "licensee")
	courier, pieces := o.Company == "ups" || o.Company == "fedex", 1
	if courier {
		o.signature = oneOf(r, "", "none", "standard", "adult")
	}
	if codes := drawnPackaging[o.Service]; codes != nil && r.IntN(4) > 0 {
		code := oneOf(r, codes...)
		o.packaging, o.packagingKind = code[0], code[1]
	} else if courier && o.goods != "dry_ice" && o.Service != "93" {
		pieces += r.IntN(3)
	}
	if limit, ok := map[string]boundary{"10 lb": tenPounds, "50 lb": fiftyPounds}[o.packagingKind]; ok {
		o.limit = limit
	}
	for range pieces {
		o.weights = append(o.weights, oneOf(r, o.limit[:]...))
	}
	return o
}

func (o goodsOrder) field() string {
	switch o.goods {
	case "dry_ice":
		return "dry_ice"
	case "consumer", "licensee":
		return "alcohol"
	}
	return "dangerous_goods"
}

func (o goodsOrder) body() []byte {
	var pieces []string
	for _, w := range o.weights {
		pieces = append(pieces, fmt.Sprintf(`{"weight": %s, "dimensions_mm": {"length": 300, "width": 200, "height": 120}}`, w))
	}
	declared := fmt.Sprintf("%q", o.goods)
	if o.goods == "dry_ice" {
		declared = o.ice.String()
	}
	return fmt.Appendf(nil, `{"order_id": 1, "parcel_no": 1, "carrier": %q, "service": %q, "signature": %q, "packaging": %q, %q: %s, "pieces": [%s],
		"ship_to": {"name": "Ada Jones", "street1": "12 Elm Street", "city": "Town", "state": %q, "postal_code": %q, "country": "US",
		"phone": "5035550142", "email": "ada@example.org"}}`,
		o.Account, o.Service, o.signature, o.packaging, o.field(), declared, strings.Join(pieces, ","), o.state, drawnPlaces[o.state])
}

// causes returns, for each field that must be refused, a phrase for every cause that is true of the order.
func (o goodsOrder) causes() map[string][]string {
	causes := map[string][]string{}
	add := func(pointer, phrase string, applies bool) {
		if applies {
			causes[pointer] = append(causes[pointer], phrase)
		}
	}
	loose, ice, alcohol := o.goods == "lithium_ground_only", o.goods == "dry_ice", o.field() == "alcohol"
	groundOnly, battery := loose || o.goods == "limited_quantity", strings.HasPrefix(o.goods, "lithium")
	for i, w := range o.weights {
		pointer := fmt.Sprintf("/pieces/%d/weight/value", i)
		add(pointer, "30 kg", groundOnly && thirtyKilos.exceededBy(w))
		add(pointer, "10 lb", tenPounds.exceededBy(w))
		add(pointer, "50 lb", fiftyPounds.exceededBy(w))
	}
	soft := o.packagingKind != "" && o.packaging != "fedex_small_box_onerate"
	add("/packaging", "rigid", soft && (groundOnly || ice || strings.HasSuffix(o.goods, "with_equipment")))
	if o.goods == "" {
		return causes
	}
	at, usps, fedex := "/"+o.field(), o.Company == "usps", o.Company == "fedex"
	add(at, "choose another account", o.Account == "easyship" || alcohol && (usps || o.Account == "ups"))
	add(at, "loose batteries", loose && !usps)
	add(at, "not a ground service", groundOnly && !o.Ground)
	add(at, "48 contiguous", o.state == "AK" && (groundOnly || o.Ground && (!usps || ice)))
	add(at, "not accepted by this service", o.Service == "MediaMail" || o.Service == "93" && o.goods != "limited_quantity" ||
		!o.Ground && (usps && ice || fedex && o.goods == "lithium_unmarked"))
	add(at, "reseller", o.goods == "licensee" && o.Account != o.Company ||
		fedex && (o.Kind() == "shipengine" && !ice && !alcohol || o.Kind() == "easypost" && battery && o.Ground))
	add(at, "2.5 kg", ice && o.Company == "ups" && !o.Ground && upsDryIce.exceededBy(o.ice))
	add(at, "your own packaging", ice && !usps && o.packaging != "")
	add(at, "set signature to adult", alcohol && o.signature != "adult" && (o.goods == "consumer" || o.signature != ""))
	return causes
}

func TestGoodsAreRefusedExactlyForTheirCauses(t *testing.T) {
	t.Parallel()
	set, s := startAllRoutes(t)
	random, phrases, sold := rand.New(rand.NewPCG(87, 1)), map[string]bool{}, map[string]bool{}
	for range 8000 {
		o := drawGoodsOrder(random)
		causes := o.causes()
		submission, _, err := s.prepare(Request{Body: o.body()}, s.Carriers, rules{})
		if len(causes) == 0 {
			require.NoError(t, err, "%s", o.body())
			// The simulated aggregators lack other carriers' services.
			if kind := o.Service + o.goods + o.packaging; !sold[kind] && (o.Company == "usps" || o.Company == o.Account) {
				submission.Shipment.Format, sold[kind] = "zpl", true // It is the quickest to render.
				result := set.Buy(t.Context(), o.Account, submission.Shipment)
				require.NotNil(t, result.Label, "%s: %s", o.body(), result.Message)
			}
			continue
		}
		var refusal *problem.Error
		require.ErrorAs(t, err, &refusal, "%s", o.body())
		require.Len(t, refusal.Document.Errors, len(causes), "%s", o.body())
		for _, e := range refusal.Document.Errors {
			i := slices.IndexFunc(causes[e.Pointer], func(phrase string) bool { return strings.Contains(e.Detail, phrase) })
			require.GreaterOrEqual(t, i, 0, "%v is not one of %v: %s", e, causes, o.body())
			phrases[causes[e.Pointer][i]] = true
			if _, advice, ok := strings.Cut(e.Detail, "on this route: "); ok {
				advised := o
				advised.Service, advised.packaging = oneOf(random, strings.Split(advice, ", ")...), ""
				requireCarried(t, s, advised)
			}
		}
	}
	require.Len(t, phrases, 13, "every cause must occur")
	require.Greater(t, len(sold), 150)
}

// requireCarried fails if the order's service or route is refused for its goods.
func requireCarried(t *testing.T, s *Service, o goodsOrder) {
	t.Helper()
	if o.field() == "alcohol" {
		o.signature = "adult"
	}
	o.weights = []drawnWeight{{3, "kg"}}
	if o.Service == "92" {
		o.weights[0].unit = "oz"
	}
	_, _, err := s.prepare(Request{Body: o.body()}, s.Carriers, rules{})
	require.NoError(t, err, "%s", o.body())
}
