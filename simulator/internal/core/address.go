package core

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Paths holds the gjson paths of an order's addresses, printed references and customs declaration.
type Paths struct {
	From, To, Printed, Customs string

	// Return is the address that is printed as the sender. Goods is a list, which may be nested.
	Return, Goods string

	// Unchecked exists in a request that waives the check of the recipient's street.
	Unchecked string

	// Address is eight space-separated paths below From and To: name, company, two street lines, city,
	// state, postal code and country. The values of a list are joined.
	Address string
}

// fill completes the order from the dialect's request.
func (paths Paths) fill(o *ledger.Order, request []byte) {
	body := gjson.ParseBytes(request)
	o.ShipFrom, o.ShipTo = paths.parseAddress(body.Get(paths.From)), paths.parseAddress(body.Get(paths.To))
	if back := paths.parseAddress(body.Get(paths.Return)); back.Street1 != "" && *back != *o.ShipFrom && *back != *o.ShipTo {
		o.ReturnAddress = back
	}
	o.Goods = wire.Values(request, paths.Goods)
	o.Customs = body.Get(paths.Customs).IsObject()
	for _, reference := range body.Get(paths.Printed).Array() {
		if reference.Str != o.Reference {
			o.Printed = append(o.Printed, reference.Str)
		}
	}
}

func (paths Paths) parseAddress(address gjson.Result) *ledger.Address {
	var p ledger.Address
	fields := []*string{&p.Name, &p.Company, &p.Street1, &p.Street2, &p.City, &p.State, &p.PostalCode, &p.Country}
	for i, path := range strings.Fields(paths.Address) {
		for _, part := range address.Get(path).Array() {
			*fields[i] = strings.TrimSpace(*fields[i] + " " + part.Str)
		}
	}
	p.Country = cmp.Or(p.Country, "US")
	return &p
}

var (
	usState    = regexp.MustCompile(`^(A[AEKLPRSZ]|C[AOT]|D[CE]|F[LM]|G[AU]|HI|I[ADLN]|K[SY]|LA|M[ADEHINOPST]|N[CDEHJMVY]|O[HKR]|P[ARW]|RI|S[CD]|T[NX]|UT|V[AIT]|W[AIVY])$`)
	usZIP      = regexp.MustCompile(`^\d{5}(-?\d{4})?$`)
	usOverseas = regexp.MustCompile(`^(969|96799)`)
	boxOnly    = regexp.MustCompile(`(?i)^p\.?o\.? box \d+$`)

	// These match the resellers' codes for the services that the simulator sells.
	postalService  = regexp.MustCompile(`^(usps_.*|GroundAdvantage|Priority|Express|.*Mail)$`)
	courierService = regexp.MustCompile(`^(ups_.*|fedex_.*|Ground|NextDayAir)$`)
)

// serves reports whether a real carrier would accept the route. It checks the destination only from the US.
func (d Dialect) serves(o ledger.Order, request []byte) bool {
	if d.Paths == nil {
		return !shipsTo(o, UndeliverableStreet)
	}
	if shipsTo(o, UndeliverableStreet) && !gjson.GetBytes(request, d.Paths.Unchecked).Exists() {
		return false
	}
	if postalService.MatchString(o.Service) && !wire.OneOf(o.ShipFrom.Country, "US PR VI GU AS MP FM MH PW") {
		return false
	}
	if o.ShipFrom.Country != "US" {
		return true
	}
	to := o.ShipTo
	military := slices.Contains([]string{"AA", "AE", "AP"}, to.State)
	switch {
	case to.Country != "US":
		return o.Customs || d.CustomsOptional
	case !usState.MatchString(to.State) || !usZIP.MatchString(to.PostalCode):
		return false
	case courierService.MatchString(o.Service) && wire.OneOf(to.State, "PR VI") && !wire.OneOf(o.ShipFrom.State, "PR VI"):
		return o.Customs || gjson.GetBytes(request, "[is_return,Shipment.is_return].0").Bool()
	case d.StreetOnly && (military || boxOnly.MatchString(to.Street1+to.Street2)):
		return false
	}
	overseas := to.State != o.ShipFrom.State && usOverseas.MatchString(to.PostalCode) && o.WeightG > 454
	return o.Customs || !military && !overseas
}

func shipsTo(o ledger.Order, street string) bool {
	return o.ShipTo != nil && strings.Contains(o.ShipTo.Street1, street)
}
