package reconcile

import (
	"cmp"

	"waybill/internal/command"
	"waybill/reconcile/books"
)

type journalCommand struct {
	Month        string        `arg:"" help:"A closed month, such as 2026-03."`
	Preview      bool          `xor:"source" help:"Also accept the next month to close. Its journal can still change."`
	Full         bool          `help:"With --preview, examine all history, instead of the month and what changed."`
	Revision     int           `xor:"source" placeholder:"N" help:"Export an earlier close of a reopened month. See: months --reopened."`
	Preset       string        `placeholder:"PROGRAM" help:"Write the import format of xero, quickbooks (Online) or netsuite. The formats were checked against documentation only, so review your first import."`
	Detail       bool          `help:"Divide the entries by invoice and by payment."`
	CurrentCodes bool          `help:"Use the ledger codes of the latest reconciliation, in place of those of the close."`
	Currency     string        `placeholder:"CODE" help:"Export only this currency. A file for Xero has one currency."`
	Part         int           `placeholder:"N" help:"Export this file of a journal that exceeds the preset's limit on rows."`
	TaxRate      string        `placeholder:"NAME" help:"The name of Xero's tax rate for lines without tax, such as 'No VAT'. Default: Tax Exempt."`
	Database     databaseFlags `embed:""`
}

// Run prints the journal as CSV.
func (c *journalCommand) Run(p *command.Process, x *exit) error {
	options := books.ExportOptions{
		Preset: c.Preset, Detail: c.Detail, CurrentCodes: c.CurrentCodes, Currency: c.Currency, Part: c.Part, TaxRate: c.TaxRate,
	}
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		month, err := books.ParseMonth(c.Month)
		var journal books.Journal
		switch err = cmp.Or(err, options.Validate()); {
		case err != nil:
		case c.Preview:
			b.Full = c.Full
			journal, err = withProgress(p, b).Preview(p.Ctx, month)
		default:
			journal, err = b.Journal(p.Ctx, month, c.Revision)
		}
		if err != nil {
			return err
		}
		file, err := b.Export(p.Ctx, journal, options)
		if err != nil {
			return err
		}
		return file.WriteCSV(p.Stdout)
	}))
}
