package reconcile

import (
	"waybill/carrier"
	"waybill/internal/finance"
	"waybill/internal/platform/command"
)

type disputesCommand struct {
	Database databaseFlags `embed:""`
}

// Run prints one line per carrier and currency.
func (c *disputesCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b finance.Books) error {
		all, err := b.Disputes(p.Ctx)
		printRow(p.Stderr, "carrier", "currency", "open", "awaiting_credit", "days_0_30", "days_31_60", "days_61_90", "days_over_90", "recovered", "written_off")
		for _, d := range all {
			row := []any{d.Carrier, d.Currency, d.Open}
			for _, cents := range append(append([]int64{d.AwaitingCents}, d.ByAge...), d.RecoveredCents, d.WrittenOffCents) {
				row = append(row, carrier.Money{Cents: cents, Currency: d.Currency}.Decimal())
			}
			printRow(p.Stdout, row...)
		}
		return err
	}))
}
