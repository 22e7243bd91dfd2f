package conformance

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func uspsQuery(reference string, s carrier.Shipment) carrier.Query {
	return carrier.Query{Reference: reference, CarrierKey: reference, RemoteID: s.ShipDate, Shipment: s, Since: time.Now()}
}

func TestUSPSRecordedReprints(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	q := uspsQuery("REF1", plain("usps"))
	q.RemoteID = time.Now().AddDate(0, 0, 2).Format(time.DateOnly)

	set.Respond("/label-reprint", http.StatusBadRequest, vendorFile(t, "usps/reprint-400-unknown-key.json"))
	found, err := set.Adapter("usps").Find(t.Context(), q)
	require.NoError(t, err)
	require.Empty(t, found)

	set.Respond("/label-reprint", http.StatusOK, fmt.Appendf(nil, `{"labelMetadata": %s}`, vendorFile(t, "usps/label-metadata-with-fee.json")))
	found, err = set.Adapter("usps").Find(t.Context(), q)
	require.NoError(t, err)
	require.Equal(t, "9234690361980900000265", found[0].TrackingNo)
	require.EqualValues(t, 60_62, found[0].Cost.Cents)
}

func TestUSPSRecoveryAndContractQuotesMatchTheSchemas(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "crid:", "price_type: contract, crid:")
	usps := set.Adapter("usps")
	for _, name := range []string{"300DPI", "Return", "Military", "DutiesPaid"} {
		s, problems := options[name].normalized(set, "usps")
		require.Empty(t, problems)
		_, err := usps.Rates(t.Context(), s)
		require.NoError(t, err)
		label := bought(t, set.Buy(t.Context(), "usps", s))
		found, err := usps.Find(t.Context(), uspsQuery(label.Reference, s))
		require.NoError(t, err)
		require.Equal(t, label.ID, found[0].ID)
		_, _ = usps.Find(t.Context(), uspsQuery("UNUSED", s)) // adds an error response to the traffic
	}
	exchanges := set.Exchanges()
	for file, part := range map[string]string{
		"usps/domestic-labels.yaml": "/label-reprint", "usps/international-labels.yaml": "/international-label-reprint",
		"usps/shipping-options.yaml": "/options/search",
	} {
		s, checked := loadSpec(t, file), 0
		for _, e := range exchanges {
			if strings.HasSuffix(e.Path, part) {
				checked++
				require.NoError(t, s.validate(t, e.Request, part, e.Method, "requestBody"))
				require.NoError(t, s.validate(t, e.Response, part, e.Method, "responses", strconv.Itoa(e.Status)))
			}
		}
		require.Positive(t, checked, file)
	}
}
