package protocol

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// TestOrderBytes pins the bytes: a carrier that honours keys compares them, and an attempt made
// before a deployment must look like one made after it.
func TestOrderBytes(t *testing.T) {
	t.Parallel()
	p := goodPurchase()
	p.Shipment.Dimensions = &carrier.Dimensions{Length: 3, Width: 2, Height: 1}
	p.Shipment.ShipFrom = carrier.Address{Name: "A <&> B", City: "Zürich", Country: "CH"}
	p.Shipment.ShipTo = carrier.Address{Name: "C", Phone: "1", Email: "c@example.org"}

	p.RequestFormat = carrier.RequestFormat1
	body, err := Simulator().encodeOrder(p, http.Header{})

	require.NoError(t, err)
	require.Equal(t, `{"reference":"REF1","service":"ground","weight_g":1450,`+
		`"dimensions_mm":{"length":3,"width":2,"height":1},`+
		`"ship_from":{"name":"A <&> B","city":"Zürich","country":"CH"},`+
		`"ship_to":{"name":"C","phone":"1","email":"c@example.org"},"label_format":"pdf"}`, string(body))
}

func TestBuyRejectsTextThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	p := goodPurchase()
	p.Shipment.ShipTo.Name = "\xff"
	c, err := NewClient(Config{Name: "sim", BaseURL: "http://127.0.0.1", Account: "A", Currency: "USD"}, Simulator(), nil)
	require.NoError(t, err)
	require.Equal(t, carrier.Rejected, c.Buy(t.Context(), p).Outcome)
}

func TestWireKey(t *testing.T) {
	t.Parallel()
	longest := "carrier:c:" + strings.Repeat("k", 255-len("carrier:c:"))
	require.Equal(t, longest, carrierhttp.HeaderKey(longest))
	require.True(t, strings.HasPrefix(carrierhttp.HeaderKey(longest+"k"), "carrier::sha256:"))
	require.Len(t, carrierhttp.HeaderKey(longest+"k"), len("carrier::sha256:")+64)
	require.NotEqual(t, carrierhttp.HeaderKey(longest+"k"), carrierhttp.HeaderKey(longest+"l"))
}
