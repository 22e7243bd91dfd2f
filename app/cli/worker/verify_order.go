package worker

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/order"
	"waybill/outbox/problem"
)

// testParcel returns a small parcel without a service or addresses.
func testParcel() carrier.Shipment {
	return carrier.Shipment{Format: carrier.PDF, WeightG: 400, Dimensions: &carrier.Dimensions{Length: 200, Width: 150, Height: 100}}
}

// shipment returns the user's order, or else the parcel, sent from the warehouse to itself. --service and --format
// override either.
func (c verifyCarrier) shipment(p *command.Process, carriers *catalog.Catalog, parcel carrier.Shipment) (carrier.Shipment, error) {
	var format carrier.Format
	if c.Format != nil {
		format = carrier.Format(*c.Format)
	}
	if c.Order != "" {
		body, err := readOrder(c.Order)
		if err != nil {
			return carrier.Shipment{}, fmt.Errorf("--order: %w", err)
		}
		s, err := order.DecodeShipment(body, order.Choice{Carrier: c.Name, Service: c.Service, Format: format}, carriers, p.Now())
		return s, describeOrderError(c.Order, err)
	}
	parcel.Service, parcel.Format = cmp.Or(c.Service, parcel.Service), cmp.Or(format, parcel.Format)
	parcel.ShipFrom, parcel.ShipTo = *carriers.DefaultShipFrom, *carriers.DefaultShipFrom
	s, _, problems := carriers.Normalize(c.Name, parcel, "TEST - DO NOT SHIP", p.Now())
	for _, problem := range problems {
		// Other problems may disappear once a service is chosen, but one with the sender would hide every quote.
		if s.Service != "" || strings.HasPrefix(problem.Pointer, "/ship_from/") {
			return s, fmt.Errorf("the test parcel is not valid: %s %s", problem.Pointer, problem.Detail)
		}
	}
	return s, nil
}

// readOrder accepts UTF-8, and UTF-16 with a byte order mark, as Windows programs write it.
func readOrder(path string) ([]byte, error) {
	f, err := os.Open(path) //nolint:gosec // G304: the operator names the file.
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // The file is only read.
	body, err := io.ReadAll(io.LimitReader(transform.NewReader(f, unicode.BOMOverride(transform.Nop)), order.MaxBody+1))
	if len(body) > order.MaxBody {
		return nil, fmt.Errorf("%s is larger than %d bytes; give one order", path, order.MaxBody)
	}
	return body, err
}

// describeOrderError lists every invalid field on a line of its own.
func describeOrderError(path string, err error) error {
	refusal, ok := errors.AsType[*problem.Error](err)
	if !ok {
		return err
	}
	lines := []string{" " + refusal.Document.Detail}
	if fields := refusal.Document.Errors; len(fields) > 0 {
		lines = []string{""}
		for _, field := range fields {
			lines = append(lines, "  "+cmp.Or(field.Pointer, "the order")+" "+field.Detail)
		}
	}
	return fmt.Errorf("--order: %s is not a valid order:%s", path, strings.Join(lines, "\n"))
}
