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
	"waybill/test/stack"
	"waybill/test/testfile"
)

// sample is an order of the corpus.
type sample struct {
	stack.Order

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
		s := sample{stack.Order{Key: fmt.Sprint("key-", id), Body: o.Body(id)}, fmt.Sprint(id, " ", strings.Join(routes, " "), " ", trait), sold}
		s.Order = withTrait(t, random, s.Order, trait)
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
func withTrait(t *testing.T, random *rand.Rand, o stack.Order, trait string) stack.Order {
	t.Helper()
	switch trait {
	case "no-phone":
		return o.With("ship_from", `{"name": "Dispatch", "street1": "1 Dock Road", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}`)
	case "address":
		address, err := json.Marshal(randomOrder(random)["ship_to"])
		require.NoError(t, err)
		return o.With("ship_to", string(address))
	case "option":
		options := []stack.Order{
			o.With("signature", `"adult"`), o.With("return", "true"), o.With("references", `["PO-4471", "INV-9920"]`),
			o.With("insured_value", `{"amount_cents": 20000, "currency": "USD"}`), o.With("max_cost_cents", "20000"),
			o.With("label_format", `"pdf"`), o.Without("dimensions_mm"), o.With("ship_to.residential", "true"),
			o.With("customs", stack.Customs).With("ship_to", gjson.Get(stack.ExportOrder(0).Body, "ship_to").Raw),
		}
		return options[random.IntN(len(options))]
	}
	return o
}

// observeOrders quotes and orders the corpus, and then lets a worker buy it.
func (b behaviour) observeOrders(t *testing.T, tree string) {
	t.Helper()
	sim := stack.StartSimulator(t, stack.SimKind)
	accounts := allKindsYAML(sim)
	for _, name := range []string{"UPS", "FedEx"} {
		accounts += fmt.Sprintf("  - {name: easypost-%s, kind: easypost, base_url: %q, secret_env: CARRIER_SECRET, options: {carrier: %s}}\n",
			strings.ToLower(name), sim.URL+"/easypost/v2", name)
	}
	s := newInstallation(t, tree, testfile.Temp(t, "carriers.yaml", accounts))
	s.Start("api", "serve")
	var pending []sample
	for i, c := range drawCorpus(t) {
		b["quote of order "+c.name] = s.quote(c.Order)
		if i%10 == 0 {
			b["quote of all accounts "+c.name] = s.quote(c.Without("order_id").Without("carrier").Without("service").Without("failover"))
		}
		got := s.Post(c.Order)
		if got.Status != http.StatusAccepted {
			require.Equal(t, http.StatusBadRequest, got.Status, got.Body)
			b["order "+c.name] = outcome{response: got.Body}
			continue
		}
		if b["order "+c.name] = (outcome{done: []string{"accepted"}}); c.sold {
			pending = append(pending, c)
		} else {
			require.Equal(t, http.StatusOK, s.Send(http.MethodDelete, s.URL+"/v1/intents/"+got.Field("intent_id"), stack.Order{}).Status)
		}
	}
	s.Start("worker")
	// The simulator injects no faults, so an order whose call has failed would fail again.
	s.AwaitTrue(`NOT EXISTS (SELECT FROM label_intents AS i WHERE finished_at IS NULL AND NOT EXISTS (
		SELECT FROM carrier_calls WHERE intent_id = i.intent_id AND outcome IN ('unknown', 'not_bought')))`)
	bought := 0
	for _, c := range pending {
		got := s.Post(c.Order)
		o := outcome{done: []string{"accepted"}, response: got.Body}
		if got.Status == http.StatusCreated {
			o.done, bought = append(o.done, "bought"), bought+1
		}
		b["order "+c.name] = o
	}
	t.Logf("%d of %d orders were bought", bought, len(pending))
	require.Greater(t, bought, 100)
	s.Stop()
}

func (s *installation) quote(o stack.Order) outcome {
	s.T.Helper()
	got := s.Send(http.MethodPost, s.URL+"/v1/rates", o)
	if got.Status != http.StatusOK {
		return outcome{response: got.Body}
	}
	quoted := outcome{done: []string{"accepted"}, byAccount: map[string]string{}}
	for _, rate := range gjson.Get(got.Body, "rates").Array() {
		quoted.done = append(quoted.done, fmt.Sprintf("rate %s at %s", rate.Get("service"), rate.Get("carrier")))
	}
	for _, failure := range gjson.Get(got.Body, "errors").Array() {
		quoted.byAccount[failure.Get("carrier").Str] += failure.Raw
	}
	return quoted
}
