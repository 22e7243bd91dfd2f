package order

import (
	"encoding/json/v2"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/ordertest"
	"waybill/outbox/accept"
	"waybill/test/accounts"
)

type route = ordertest.Route

// drawnOrder adds what the carriers require of an order.
type drawnOrder struct{ ordertest.Order }

// startAllRoutes starts an account for every route that is drawn.
func startAllRoutes(t *testing.T) (*accounts.Set, *Service) {
	t.Helper()
	resold := "carriers:\n"
	for _, name := range []string{"UPS", "FedEx"} {
		resold += fmt.Sprintf("  - {name: easypost-%s, kind: easypost, base_url: URL/easypost/v2, COMMON, options: {carrier: %s}}\n", strings.ToLower(name), name)
	}
	const fedex = "012345670, COMMON, class: blind, options: {"
	set := accounts.Start(t, "carriers:\n", resold, fedex, fedex+`ground_economy_hub: "5531", `)
	return set, &Service{Carriers: set.Catalog, Now: time.Now}
}

// listedChoices returns a submission's choices as its order lists them.
func listedChoices(s accept.Submission, routes []route) []accept.Choice {
	others := value(s.Fallbacks).Choices
	at := slices.IndexFunc(routes, func(r route) bool { return r.Account == s.Carrier && r.Service == s.Shipment.Service })
	return slices.Insert(slices.Clone(others), at, accept.Choice{Carrier: s.Carrier, Shipment: s.Shipment})
}

// Every usable choice of an accepted order is quoted and bought, because failover or cheapest may select any of them.
func TestAcceptedOptionsReachEveryChoice(t *testing.T) {
	t.Parallel()
	set, s := startAllRoutes(t)
	random, seen := rand.New(rand.NewPCG(73, 1)), map[string]bool{}
	for range 5000 {
		o := drawnOrder{ordertest.Draw(random)}
		submission, _, err := s.prepare(Request{Body: []byte(o.Body(1001))}, s.Carriers, rules{})
		if err != nil {
			continue
		}
		choices := listedChoices(submission, o.Routes)
		require.Len(t, choices, len(o.Routes))
		for i, r := range o.Routes {
			if choices[i].Skip != "" {
				continue
			}
			require.Empty(t, o.forbidden(r), "%+v", o)
			stored, err := json.Marshal(choices[i].Shipment)
			require.NoError(t, err)
			var shipment carrier.Shipment
			require.NoError(t, json.Unmarshal(stored, &shipment))

			_, _ = set.Adapter(choices[i].Carrier).Rates(t.Context(), shipment) // Only the request matters.
			quote := sentValues(set)
			result := set.Buy(t.Context(), choices[i].Carrier, shipment)
			purchase := sentValues(set)
			if r.Company == "usps" || r.Company == r.Account { // The simulated aggregators lack other carriers' services.
				require.Equal(t, carrier.Bought, result.Outcome, "%+v at %v: %s", o, r, result.Message)
			}
			for _, want := range o.priced(r) {
				require.Regexp(t, "(?m)"+want+"$", quote, "quote of %+v at %v", o, r)
			}
			for _, want := range slices.Concat(o.priced(r), o.printed(r)) {
				require.Regexp(t, "(?m)"+want+"$", purchase, "purchase of %+v at %v", o, r)
			}
			seen[r.Service], seen[o.Packaging], seen[o.Goods], seen[o.Alcohol] = true, true, true, true
			for option, given := range map[string]bool{"goods": o.Goods != "", "ice": o.DryIce, "return": o.ReturnAddress} {
				seen[option+" "+r.Kind()] = seen[option+" "+r.Kind()] || given && i > 0
			}
			seen["payer"] = seen["payer"] || o.Payer && i > 0
		}
	}

	// The property must not hold merely because orders are refused.
	wanted := []string{"SMART_POST", "92", "MediaMail", "CUBIC_PARCELS", "FEDEX_PAK_ONE_RATE", "limited_quantity", "lithium_ground_only", "consumer", "payer"}
	for _, kind := range []string{"usps", "ups", "fedex", "easypost", "shipengine"} {
		wanted = append(wanted, "goods "+kind, "ice "+kind, "return "+kind)
	}
	require.Empty(t, slices.DeleteFunc(wanted, func(name string) bool { return seen[name] }), "never accepted")
}

// An order whose choices are valid without its billing and packaging keeps exactly those choices at which the
// two values are valid, and mean the same as at the first. It is accepted if any is left.
func TestOnlyUnsuitableChoicesAreSkipped(t *testing.T) {
	t.Parallel()
	_, s := startAllRoutes(t)
	prepare := func(o ordertest.Order, routes ...route) (accept.Submission, bool) {
		o.Routes = routes
		submission, _, err := s.prepare(Request{Body: []byte(o.Body(1001))}, s.Carriers, rules{})
		return submission, err == nil
	}
	random, seen := rand.New(rand.NewPCG(82, 1)), map[string]int{}
	for range 4000 {
		o := ordertest.Draw(random)
		o.Goods, o.Alcohol, o.DryIce = "", "", false
		first, plain := o.Routes[0], o
		plain.Payer, plain.Packaging = false, ""
		if _, valid := prepare(plain, o.Routes...); !valid {
			continue
		}
		submission, accepted := prepare(o, o.Routes...)
		suitable := func(r route) bool {
			_, valid := prepare(o, r)
			return valid && (!o.Payer || r.Company == first.Company) && (o.Packaging == "" || r.Account == first.Account)
		}
		require.Equal(t, slices.ContainsFunc(o.Routes, suitable), accepted, "%+v", o)
		if !accepted {
			continue
		}
		require.Equal(t, o.Routes[slices.IndexFunc(o.Routes, suitable)].Account, submission.Carrier)
		for i, choice := range listedChoices(submission, o.Routes) {
			require.Equal(t, suitable(o.Routes[i]), choice.Skip == "", "%+v at %v", o, o.Routes[i])
			seen[fmt.Sprint(o.Payer, o.Packaging != "", " ", choice.Skip)]++
			if i == 0 && choice.Skip != "" {
				seen["first"]++
			}
		}
	}
	require.Positive(t, seen["first"], "no first choice was skipped")
	for _, kind := range []string{"true false ", "true false unsuitable_billing", "false true ", "false true unsuitable_packaging"} {
		require.Positive(t, seen[kind], "payer, packaging and reason: %s", kind)
	}
}
