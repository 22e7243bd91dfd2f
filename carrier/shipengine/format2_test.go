package shipengine

import (
	"testing"

	"waybill/test/adapterinput"
)

// The golden file holds what the release with request format 2 sent. It must never change.
func TestFormat2BytesNeverChange(t *testing.T) {
	t.Parallel()
	a := adapter()
	adapterinput.RequireFormat2(t, a.encodeOrder)
}
