package native

import (
	"encoding/json/v2"
	"errors"
	"regexp"
	"slices"
	"strings"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

const maxPieces = 40

var services = []string{"express", "ground", "overnight"}

var orderReference = regexp.MustCompile(`^[A-Za-z0-9-]{1,35}$`)

// order adds the fields that the ledger does not keep to those that it does.
type order struct {
	ledger.Order

	ShipFrom *address `json:"ship_from"`
	ShipTo   *address `json:"ship_to"`
	ReturnTo *address `json:"return_address"`
	Pieces   []struct {
		ledger.Piece

		Exact map[string]int64 `json:"exact"`
	} `json:"pieces"`

	Exact        map[string]int64 `json:"exact"`
	References   []string         `json:"references"`
	ShipDate     string           `json:"ship_date"`
	TimeZone     string           `json:"time_zone"`
	MaxCostCents int64            `json:"max_cost_cents"`
	PayOnUse     bool             `json:"pay_on_use"`
}

type address struct {
	ledger.Address

	PhoneExtension string `json:"phone_extension"`
}

func (a *address) record() *ledger.Address {
	if a == nil {
		return nil
	}
	return &a.Address
}

// record returns the order as the ledger keeps it.
func (o *order) record() ledger.Order {
	kept := o.Order
	kept.ShipFrom, kept.ShipTo, kept.Printed = o.ShipFrom.record(), o.ShipTo.record(), o.References
	kept.ReturnAddress, kept.Goods = o.ReturnTo.record(), wire.Values(o.Options, "[dangerous_goods,dry_ice_ng,alcohol]")
	for _, p := range o.Pieces {
		kept.Pieces = append(kept.Pieces, p.Piece)
	}
	return kept
}

// parseOrder decodes and validates an order. It rejects unknown fields.
func parseOrder(body []byte) (ledger.Order, error) {
	var sent order
	if err := json.Unmarshal(body, &sent, json.RejectUnknownMembers(true)); err != nil {
		return ledger.Order{}, errors.New("the body is not an order")
	}
	o := sent.record()
	groundOnly := len(o.Goods) > 0 && wire.OneOf(o.Goods[0], "lithium_ground_only limited_quantity")
	switch {
	case !orderReference.MatchString(o.Reference):
		return ledger.Order{}, errors.New("reference must be 1 to 35 letters, digits and hyphens")
	case !slices.Contains(services, o.Service):
		return ledger.Order{}, errors.New("service must be ground, express or overnight")
	case len(o.Pieces) == 1 || len(o.Pieces) > maxPieces:
		return ledger.Order{}, errors.New("pieces must have 2 to 40 items")
	case slices.Min(o.Weights()) < 1 || slices.Max(o.Weights()) > 70_000:
		return ledger.Order{}, errors.New("weight_g must be from 1 to 70000")
	case render.MediaType(o.Format) == "":
		return ledger.Order{}, errors.New("label_format must be pdf, png or zpl")
	case flat(o.Dimensions) || slices.ContainsFunc(o.Pieces, func(p ledger.Piece) bool { return flat(p.Dimensions) }):
		return ledger.Order{}, errors.New("dimensions_mm must be positive")
	case !validAddress(o.ShipFrom):
		return ledger.Order{}, errors.New("ship_from is not a complete address with lines of at most 35 characters")
	case o.ReturnAddress != nil && !validAddress(o.ReturnAddress):
		return ledger.Order{}, errors.New("return_address is not a complete address with lines of at most 35 characters")
	case o.Service != "ground" && groundOnly:
		return ledger.Order{}, errors.New("these dangerous goods need the service ground")
	case groundOnly && slices.Max(o.Weights()) > wire.MaxGroundOnlyGrams:
		return ledger.Order{}, errors.New("a parcel with these dangerous goods is limited to 30 kg")
	case !validAddress(o.ShipTo):
		return ledger.Order{}, errors.New("ship_to is not a complete address with lines of at most 35 characters")
	}
	return o, nil
}

func flat(d *ledger.Dimensions) bool { return d != nil && min(d.Length, d.Width, d.Height) < 1 }

func validAddress(p *ledger.Address) bool {
	if p == nil {
		return false
	}
	for _, required := range []string{p.Name, p.Street1, p.City, p.Country} {
		if strings.TrimSpace(required) == "" {
			return false
		}
	}
	for _, line := range []string{p.Name, p.Company, p.Street1, p.Street2, p.City, p.State} {
		if wire.TooLong(strings.TrimSpace(line), 35) {
			return false
		}
	}
	return !wire.LacksPostalCode(p.Country, p.PostalCode)
}
