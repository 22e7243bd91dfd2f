package conformance

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/tidwall/sjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

// essentialFields identify the label, or say whether it was sold as ordered.
var essentialFields = map[string]string{
	"sim":        `label_id|reference|tracking_no|service|status`,
	"usps":       `trackingNumber`,
	"ups":        `ShipmentResponse(.Response(.ResponseStatus(.Code)?)?|.ShipmentResults(.PackageResults(.0(.TrackingNumber)?)?)?)?`,
	"fedex":      `output(.transactionShipments(.0(.serviceType|.pieceResponses(.0(.trackingNumber|.successful)?)?)?)?)?`,
	"easypost":   `id|reference|tracking_code|refund_status|postage_label|selected_rate(.carrier|.carrier_account_id|.service)?`,
	"shipengine": `label_id|status|(external_)?shipment_id|tracking_number|carrier_id|service_code|voided`,
	"easyship": `shipment(.easyship_shipment_id|.label_state|.label_paid_at|.shipment_state|.courier(.id)?|` +
		`.order_data(.platform_order_number)?|.trackings(.0(.tracking_number)?)?)?`,
}

func fieldPaths(v gjson.Result, prefix string) (paths []string) {
	if v.Type == gjson.JSON {
		for key, inner := range v.ForEach {
			path := prefix + key.String()
			paths = append(append(paths, path), fieldPaths(inner, path+".")...)
		}
	}
	return paths
}

// Each field of a successful response in turn gets a value of the wrong type.
func TestAnUnreadableSideFieldDoesNotCostTheLabel(t *testing.T) {
	t.Parallel()
	documentField := regexp.MustCompile(`(?i)document|image|ShippingLabel`)
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		t.Helper()
		c, p := set.Adapter(kind), carrier.Purchase{CarrierKey: "key", Reference: "REF1", Shipment: plain(kind)}
		if preparer, ok := c.(carrier.Preparer); ok {
			p.RemoteID = preparer.Prepare(t.Context(), p).RemoteID
		}
		want, exchanges := bought(t, c.Buy(t.Context(), p)), set.Exchanges()
		sale, essential := exchanges[len(exchanges)-1], regexp.MustCompile("^("+essentialFields[kind]+")$")
		var lost []string
		unpriced := 0
		for _, path := range fieldPaths(gjson.ParseBytes(sale.Response), "") {
			wrong := `{"value": 7}`
			if gjson.GetBytes(sale.Response, path).Type == gjson.JSON {
				wrong = `"text"`
			}
			body, err := sjson.SetRawBytes(sale.Response, path, []byte(wrong))
			require.NoError(t, err)
			set.Intercept(func(*http.Request) (int, []byte) { return sale.Status, body })
			switch r := c.Buy(t.Context(), p); {
			case essential.MatchString(path):
				require.Equal(t, carrier.Unknown, r.Outcome, path)
			case r.Outcome != carrier.Bought:
				lost = append(lost, path)
			default:
				require.Equal(t, want.TrackingNo, r.Label.TrackingNo, path)
				if !documentField.MatchString(path) {
					require.Equal(t, want.Document, r.Label.Document, path)
				}
				cost := want.Cost
				if r.Label.CostUnknown {
					cost.Cents, unpriced = 0, unpriced+1
				}
				require.Equal(t, cost, r.Label.Cost, path)
			}
		}
		require.Empty(t, strings.Join(lost, " "))
		require.Positive(t, unpriced)
	})
}
