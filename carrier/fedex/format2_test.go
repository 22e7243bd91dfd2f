package fedex

import (
	"bytes"
	"encoding/json/v2"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// The golden file holds what the release with request format 2 sent. It must never change.
func TestFormat2BytesNeverChange(t *testing.T) {
	t.Parallel()
	shipments, err := os.ReadFile("testdata/format2.jsonl")
	require.NoError(t, err)
	a := &Adapter{cfg: Config{Account: "740561073", PickupType: "USE_SCHEDULED_PICKUP"}}
	var got []byte
	for line := range bytes.Lines(shipments) {
		p := carrier.Purchase{Reference: "REF1", RequestFormat: carrier.RequestFormat2}
		require.NoError(t, json.Unmarshal(line, &p.Shipment, json.RejectUnknownMembers(true)))
		body, err := a.encodeOrder(p)
		require.NoError(t, err)
		got = append(append(got, body...), '\n')
	}
	want, err := os.ReadFile("testdata/format2.golden")
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}
