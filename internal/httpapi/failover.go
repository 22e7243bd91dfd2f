package httpapi

import (
	"encoding/json/jsontext"
	"fmt"
	"slices"

	"waybill/outbox"
)

const (
	maxAlternatives = 4

	inOrder  keyword = "in_order"
	cheapest keyword = "cheapest"
)

// wireFailover lists an order's further choices. Its encoding is part of the fingerprint.
type wireFailover struct {
	Alternatives []wireChoice `json:"alternatives"`
	Strategy     keyword      `json:"strategy,omitzero"`

	Unknown jsontext.Value `json:",embed"`
}

type wireChoice struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`

	Unknown jsontext.Value `json:",embed"`
}

func choicePointer(i int) string { return fmt.Sprint("/failover/alternatives/", i) }

func (f *wireFailover) addUnknown(found *faults) {
	if f == nil {
		return
	}
	addUnknown(found, "/failover", f.Unknown)
	for i, choice := range f.Alternatives {
		addUnknown(found, jsontext.Pointer(choicePointer(i)), choice.Unknown)
	}
}

// canonical omits the default strategy.
func (f *wireFailover) canonical() *wireFailover {
	if f != nil && f.Strategy == inOrder {
		return &wireFailover{Alternatives: f.Alternatives}
	}
	return f
}

// fallbacks validates the order for each alternative, as if it had named that carrier and service.
func (a *api) fallbacks(found *faults, r *labelRequest) *outbox.Fallbacks {
	f := r.Failover
	if f == nil {
		return nil
	}
	if !slices.Contains([]keyword{"", inOrder, cheapest}, f.Strategy) {
		found.add("/failover/strategy", "must be in_order or cheapest")
	}
	if len(f.Alternatives) < 1 || len(f.Alternatives) > maxAlternatives {
		found.add("/failover/alternatives", fmt.Sprintf("must list 1 to %d choices", maxAlternatives))
		return nil
	}
	fallbacks := &outbox.Fallbacks{Cheapest: f.Strategy == cheapest}
	for i, choice := range f.Alternatives {
		alternative := *r
		alternative.Carrier, alternative.Service = &choice.Carrier, &choice.Service
		var own faults
		shipment, _ := alternative.validate(&own, a.carriers, a.now())
		for _, fault := range own {
			if fault.Pointer == "/carrier" || fault.Pointer == "/service" {
				found.add(choicePointer(i)+fault.Pointer, fault.Detail)
			} else {
				found.add(fault.Pointer, fault.Detail+" (for "+choicePointer(i)+")")
			}
		}
		fallbacks.Choices = append(fallbacks.Choices, outbox.Choice{Carrier: choice.Carrier, Shipment: shipment})
	}
	return fallbacks
}
