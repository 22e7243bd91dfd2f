package fedex

import (
	"testing"

	"waybill/test/adapterinput"
)

// The golden file holds what the release with request format 2 sent. It must never change.
func TestFormat2BytesNeverChange(t *testing.T) {
	t.Parallel()
	a := &Adapter{cfg: Config{Account: "740561073", PickupType: "USE_SCHEDULED_PICKUP"}}
	adapterinput.RequireFormat2(t, a.encodeOrder)
}
