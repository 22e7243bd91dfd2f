//go:build compat

package compat

import (
	"encoding/json/v2"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/order/ordertest"
	"waybill/test/testfile"
)

// sample is an order of the corpus.
type sample struct {
	order

	name string
	// sold is false if the simulator lacks one of the order's services, so that only its acceptance can be compared.
	sold bool
}

// drawCorpus keeps one order for each trait with each service, and with each pair of account kinds. Rare combinations,
// such as a packaging code with a reseller's alternative, are therefore as well covered as plain orders.
func drawCorpus(t *testing.T) (corpus []sample) {
	t.Helper()
	random, kept := rand.New(rand.NewPCG(82, 1)), map[string]bool{}
	for range 100_000 {
		o := ordertest.Draw(random)
		o.Routes = o.Routes[:min(2, len(o.Routes))]
		trait := drawTrait(random, &o)
		var routes []string
		sold := true
		for _, r := range o.Routes {
			routes, sold = append(routes, r.Account+"/"+r.Service), sold && (r.Company == "usps" || !slices.Contains([]string{"easypost", "shipengine"}, r.Kind()))
		}
		group := fmt.Sprint(o.Routes[0].Account, o.Routes[0].Service, trait)
		if len(o.Routes) > 1 {
			if slices.ContainsFunc(o.Routes, restricted) {
				continue
			}
			group = fmt.Sprint(o.Routes[0].Kind(), o.Routes[1].Kind(), trait, sold)
			if o.Packaging != "" { // A code suits only some services.
				group += o.Routes[0].Service + o.Packaging
			}
		}
		if kept[group] {
			continue
		}
		kept[group] = true
		id := len(corpus) + 1
		s := sample{order{fmt.Sprint("key-", id), o.Body(id)}, fmt.Sprint(id, " ", strings.Join(routes, " "), " ", trait), sold}
		s.order = withTrait(t, random, s.order, trait)
		corpus = append(corpus, s)
	}
	return corpus
}

// restricted reports whether a service refuses most orders, which would leave their other choice untested.
func restricted(r ordertest.Route) bool {
	return slices.Contains([]string{"92", "93", "SMART_POST", "MediaMail"}, r.Service)
}

// drawTrait keeps one group of an order's options, because a release refuses most orders that combine several.
func drawTrait(random *rand.Rand, o *ordertest.Order) string {
	drawn := *o
	*o = ordertest.Order{Routes: o.Routes, Strategy: o.Strategy, Ounces: o.Ounces, Hawaii: o.Hawaii}
	switch {
	case drawn.Payer:
		o.Payer = true
		return "billing"
	case drawn.Packaging != "":
		o.Packaging = drawn.Packaging
		return "packaging"
	case drawn.Goods != "" || drawn.Alcohol != "" || drawn.DryIce:
		*o = drawn
		return "goods"
	}
	return []string{"no-phone", "address", "option"}[random.IntN(3)]
}

// withTrait makes the changes that the generator of orders has no field for.
func withTrait(t *testing.T, random *rand.Rand, o order, trait string) order {
	t.Helper()
	switch trait {
	case "no-phone":
		return o.with("ship_from", `{"name": "Dispatch", "street1": "1 Dock Road", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}`)
	case "address":
		address, err := json.Marshal(randomOrder(random)["ship_to"])
		require.NoError(t, err)
		return o.with("ship_to", string(address))
	case "option":
		options := []order{
			o.with("signature", `"adult"`), o.with("return", "true"), o.with("references", `["PO-4471", "INV-9920"]`),
			o.with("insured_value", `{"amount_cents": 20000, "currency": "USD"}`), o.with("max_cost_cents", "20000"),
			o.with("label_format", `"pdf"`), o.without("dimensions_mm"), o.with("ship_to.residential", "true"),
			o.with("customs", customs).with("ship_to", gjson.Get(exportOrder(0).body, "ship_to").Raw),
		}
		return options[random.IntN(len(options))]
	}
	return o
}

// observeOrders quotes and orders the corpus, and then lets a worker buy it.
func (b behaviour) observeOrders(t *testing.T, tree string) {
	t.Helper()
	sim := startSimulator(t, simKind)
	accounts := sim.allKindsYAML()
	for _, name := range []string{"UPS", "FedEx"} {
		accounts += fmt.Sprintf("  - {name: easypost-%s, kind: easypost, base_url: %q, secret_env: CARRIER_SECRET, options: {carrier: %s}}\n",
			strings.ToLower(name), sim.url+"/easypost/v2", name)
	}
	s := newStack(t, tree, testfile.Temp(t, "carriers.yaml", accounts))
	s.start("api", "serve")
	var pending []sample
	for i, c := range drawCorpus(t) {
		b["quote of order "+c.name] = s.quote(c.order)
		if i%10 == 0 {
			b["quote of all accounts "+c.name] = s.quote(c.without("order_id").without("carrier").without("service").without("failover"))
		}
		got := s.post(c.order)
		if got.status != http.StatusAccepted {
			require.Equal(t, http.StatusBadRequest, got.status, got.body)
			b["order "+c.name] = outcome{response: got.body}
			continue
		}
		if b["order "+c.name] = (outcome{done: []string{"accepted"}}); c.sold {
			pending = append(pending, c)
		} else {
			require.Equal(t, http.StatusOK, s.send(http.MethodDelete, s.url+"/v1/intents/"+got.field("intent_id"), order{}).status)
		}
	}
	s.start("worker")
	// The simulator injects no faults, so an order whose call has failed would fail again.
	s.awaitTrue(`NOT EXISTS (SELECT FROM label_intents AS i WHERE finished_at IS NULL AND NOT EXISTS (
		SELECT FROM carrier_calls WHERE intent_id = i.intent_id AND outcome IN ('unknown', 'not_bought')))`)
	bought := 0
	for _, c := range pending {
		got := s.post(c.order)
		o := outcome{done: []string{"accepted"}, response: got.body}
		if got.status == http.StatusCreated {
			o.done, bought = append(o.done, "bought"), bought+1
		}
		b["order "+c.name] = o
	}
	t.Logf("%d of %d orders were bought", bought, len(pending))
	require.Greater(t, bought, 100)
	s.stop()
}

func (s *stack) quote(o order) outcome {
	s.t.Helper()
	got := s.send(http.MethodPost, s.url+"/v1/rates", o)
	if got.status != http.StatusOK {
		return outcome{response: got.body}
	}
	quoted := outcome{done: []string{"accepted"}, byAccount: map[string]string{}}
	for _, rate := range gjson.Get(got.body, "rates").Array() {
		quoted.done = append(quoted.done, fmt.Sprintf("rate %s at %s", rate.Get("service"), rate.Get("carrier")))
	}
	for _, failure := range gjson.Get(got.body, "errors").Array() {
		quoted.byAccount[failure.Get("carrier").Str] += failure.Raw
	}
	return quoted
}
