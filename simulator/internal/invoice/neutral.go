package invoice

import (
	"fmt"
	"strconv"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Neutral returns a layout in Waybill's neutral CSV, whose lines name the given carrier.
func Neutral(format, dialect, carrier string) Layout {
	return Layout{
		Format: format, Dialect: dialect,
		Header: []string{
			"invoice_no", "invoice_date", "carrier", "account", "currency", "line_no", "kind", "tracking_no",
			"reference", "ship_date", "description", "amount", "invoice_total",
		},
		Row: func(i Invoice, index int, total int64) []string {
			l := i.Lines[index]
			return []string{
				fmt.Sprintf("%s-%06d", i.Account, i.Serial), wire.Date(i.Date), carrier, i.Account, i.Currency, strconv.Itoa(index + 1),
				string(l.Kind), l.TrackingNo, l.Reference, wire.Date(l.At), l.Description, wire.Decimal(l.Cents), wire.Decimal(total),
			}
		},
	}
}

// Wallet returns the layout of a reseller whose own export is not known. Its requests name no account, so the lines have the
// reseller's name in that place, which Waybill replaces with the configured account.
func Wallet(dialect string, paysFor func(ledger.Record) bool) Layout {
	l := Neutral(dialect, dialect, dialect)
	l.Payer = func(charge ledger.Record) (string, bool) { return dialect, paysFor(charge) }
	return l
}
