package order

import (
	"waybill/carrier/catalog"
	"waybill/carrier/trackingno"
)

// TrackingURL returns the carrier's public tracking page for a label or a piece, or "" if none is known. An EasyPost
// account names its carrier, and ShipEngine's service codes usually begin with the carrier's name.
func TrackingURL(carriers *catalog.Catalog, account, service, trackingNo string) string {
	a := carriers.Account(account)
	return trackingno.URL(trackingNo, a.Kind, a.Resold, service)
}
