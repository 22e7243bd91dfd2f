package conformance

import (
	"testing"

	"waybill/carrier"
	"waybill/test/accounts"
)

// The shipments skip Waybill's own validation. No specification, error list or recording says that a carrier refuses them.
func TestSimulatorSellsWhatNoSourceRefuses(t *testing.T) {
	t.Parallel()
	toGermany := travels(reno, "DE||10115")
	for _, o := range []orderCase{
		// FedEx's specification requires a state only in the US, Canada and Puerto Rico.
		ordering("fedex", "INTERNATIONAL_ECONOMY", "", travels(reno, "MX||72000"), withCustoms),
		ordering("fedex", "INTERNATIONAL_ECONOMY", "", toGermany, withCustoms, withoutHSCode),
		ordering("ups", "65", "", toGermany, withCustoms, withoutHSCode),
		ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "", toGermany, withCustoms, withoutHSCode),
		ordering("easypost", "Priority", "", toGermany, withCustoms, withoutHSCode),
		ordering("shipengine", "ups_ground", "", toGermany, withCustoms, withoutHSCode),
		ordering("ups", "65", "", toGermany),
		ordering("ups", "11", "", travels(leeds, jersey)),
		ordering("easypost UPS", "Ground", "", weighs(100*carrier.Pound)),
		ordering("easyship", "ground", "", weighs(100*carrier.Kilogram)),
	} {
		s := plain(o.kind())
		s.Service = o.service
		for _, apply := range o.edits {
			apply(&s)
		}
		bought(t, o.start(t).Buy(t.Context(), o.kind(), s))
	}
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		s := plain(kind)
		withCustoms(&s)
		bought(t, set.Buy(t.Context(), kind, s))
	})
}
