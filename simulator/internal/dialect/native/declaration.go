package native

import (
	"net/http"

	"waybill/simulator/internal/wire"
)

// declare describes the simulator to an account of kind http. The class follows the current mode.
func (s *server) declare(w http.ResponseWriter, _ *http.Request) {
	faults := s.Injector.Current()
	operations := []string{"void", "rates", "documents", "manifests", "tracking"}
	if !s.Blind() {
		operations = append(operations, "lookup")
	}
	wire.Reply(w, http.StatusOK, wire.Object{
		"protocol_version":   1,
		"class":              faults.Mode,
		"key_window_seconds": (faults.KeyWindowMS + 999) / 1000,
		"services":           services,
		"ground_services":    []string{"ground"},
		"label_formats":      []string{"pdf", "png", "zpl"},
		"operations":         operations,
		"options": []string{
			"references", "residential", "ship_date", "signature", "insured_value", "saturday_delivery", "packaging", "billing",
			"label_dpi", "return", "customs", "customs.duties_paid_by", "customs.undeliverable", "customs.export_filing.itn",
			"customs.items.product_ids.merchant", "customs.items.product_ids", "dangerous_goods", "dry_ice", "alcohol", "return_address",
		},
		"limits":  wire.Object{"max_pieces": maxPieces},
		"prepaid": true,
	})
}
