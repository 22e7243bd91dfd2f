package reconcile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/internal/command"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

type disputesCommand struct {
	Database databaseFlags `embed:""`

	Show showDisputesCommand `cmd:"" default:"withargs" help:"Show the amounts awaiting credit by age, recovered and written off (the default command)."`
	Add  addDisputeCommand   `cmd:"" help:"Dispute an invoice line that the rules approve, which withholds it. It is safe to repeat."`
	File disputeFileCommand  `cmd:"" help:"Print the dispute file of one account as CSV, and mark exactly its claims as disputed. It is safe to repeat."`

	ToWithdraw mootClaimsCommand `cmd:"" help:"List the claims that have ended without a credit in the last 90 days. Decide the findings in review_first, and then withdraw the amount in to_withdraw."`
}

type showDisputesCommand struct{}

// Run prints one line per carrier and currency.
func (c *showDisputesCommand) Run(p *command.Process, parent *disputesCommand, x *exit) error {
	return x.with(p.Ctx, parent.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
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

type mootClaimsCommand struct{}

// Run prints one line per claim.
func (c *mootClaimsCommand) Run(p *command.Process, parent *disputesCommand, x *exit) error {
	return x.with(p.Ctx, parent.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		claims, err := b.MootClaims(p.Ctx)
		printRow(p.Stderr, "finding_id", "carrier", "account", "invoice_no", "tracking_no", "amount_claimed", "disputed", "to_withdraw", "review_first")
		for _, m := range claims {
			printRow(p.Stdout, m.FindingID, m.Carrier, m.Account, m.InvoiceNo, m.TrackingNo, money(m.ClaimedCents, m.Currency), m.Disputed,
				money(m.WithdrawCents, m.Currency), strings.Join(m.ReviewFirst, " "))
		}
		return err
	}))
}

type addDisputeCommand struct {
	Invoice  string    `arg:"" help:"The invoice's number, or its id from the invoices command."`
	Tracking string    `placeholder:"NUMBER" help:"The charge's tracking number."`
	Line     string    `placeholder:"NUMBER" help:"The charge's line number, if it has no tracking number or shares one."`
	Amount   string    `placeholder:"30.00" help:"The amount before tax. Default: all of the line that is approved."`
	Replaces string    `placeholder:"30.00" help:"The amount of the line's earlier claim, to confirm that this claim replaces it."`
	Carrier  string    `placeholder:"NAME" help:"The invoice's carrier, if the number is not unique."`
	Why      string    `required:"" placeholder:"TEXT" help:"The reason, such as 'parcel lost'. The dispute file gives it to the carrier."`
	Actor    actorFlag `embed:""`
}

// Run prints the id of the dispute's finding.
func (c *addDisputeCommand) Run(p *command.Process, parent *disputesCommand, x *exit) error {
	return x.with(p.Ctx, parent.Database.withBooks(p.Ctx, func(b books.Books) error {
		i, err := b.FindInvoice(p.Ctx, books.InvoiceQuery{Invoice: c.Invoice, Carrier: c.Carrier})
		if err != nil {
			return err
		}
		d := books.ChargeDispute{InvoiceID: i.ID(), LineNo: c.Line, TrackingNo: c.Tracking, Signature: books.Signature{Actor: c.Actor.name(), Why: c.Why}}
		if d.Cents, err = optionalAmount(c.Amount, i.Currency); err != nil {
			return usageError(err)
		}
		if d.Replaces, err = optionalAmount(c.Replaces, i.Currency); err != nil {
			return usageError(fmt.Errorf("--replaces must be the amount of the earlier claim in %s, such as 30.00", i.Currency))
		}
		f, _, err := b.DisputeCharge(p.Ctx, d)
		if errors.Is(err, store.ErrClaimed) {
			return fmt.Errorf("%w (--replaces)", err)
		}
		if err == nil {
			fmt.Fprintln(p.Stdout, f.ID)
			fmt.Fprintf(p.Stderr, "The charge is disputed, and %s is withheld from invoice %s.\n", money(f.Held(), i.Currency), i.InvoiceNo)
		}
		return err
	}))
}

type disputeFileCommand struct {
	Carrier      string    `required:"" placeholder:"NAME" help:"The carrier."`
	Account      *string   `placeholder:"NUMBER" help:"The account number, if several have claims."`
	DisputedOnly bool      `help:"Include only the findings that are already marked as disputed."`
	Preview      bool      `help:"List the claims that the file would have, and mark nothing."`
	Why          string    `placeholder:"TEXT" help:"A note for the findings' history, such as 'claim 4711'."`
	Actor        actorFlag `embed:""`
}

// Run prints the file, or its claims for a preview.
func (c *disputeFileCommand) Run(p *command.Process, parent *disputesCommand, x *exit) error {
	database := parent.Database
	if c.Preview {
		database = database.forReading()
	}
	return x.with(p.Ctx, database.withBooks(p.Ctx, func(b books.Books) error {
		scope := books.DisputeScope{Carrier: c.Carrier, DisputedOnly: c.DisputedOnly}
		files, err := b.DisputeFiles(p.Ctx, scope)
		if err != nil {
			return err
		}
		file, err := c.choose(files)
		switch {
		case err != nil:
			return err
		case c.Preview:
			printClaims(p, file)
			fmt.Fprintf(p.Stderr, "The file would have %s, and would mark %d as disputed. Nothing was changed.\n", describeClaims(file), len(file.New()))
			return nil
		}
		file, marked, err := b.CreateDisputeFile(p.Ctx, books.NewDisputeFile{
			DisputeScope: scope, Account: file.Account, Signature: books.Signature{Actor: c.Actor.name(), Why: c.Why},
		})
		if err != nil {
			return err
		}
		if err := file.WriteCSV(p.Stdout); err != nil {
			return fmt.Errorf("the claims are marked as disputed, but their file was not written, so run the command again: %w", err)
		}
		fmt.Fprintf(p.Stderr, "The file has %s: %d newly marked as disputed, and %d disputed earlier.\n", describeClaims(file), marked, len(file.Claims)-marked)
		for _, f := range file.Claims {
			if f.Parcels > 0 {
				fmt.Fprintf(p.Stderr, "Also send the list of %d parcels from: waybill reconcile findings parcels %s\n", f.Parcels, f.ID)
			}
		}
		return nil
	}))
}

// choose returns the file of the account that the flags name, or else the only file.
func (c *disputeFileCommand) choose(files books.DisputeFiles) (books.DisputeFile, error) {
	if files.Warning != "" {
		return books.DisputeFile{}, usageError(errors.New(files.Warning))
	}
	var accounts []string
	for _, f := range files.Files {
		if c.Account == nil && len(files.Files) == 1 || c.Account != nil && *c.Account == f.Account {
			return f, nil
		}
		accounts = append(accounts, f.Account)
	}
	if len(accounts) == 0 {
		return books.DisputeFile{}, nil
	}
	return books.DisputeFile{}, usageError(fmt.Errorf("a dispute file covers one account number: set --account to one that has claims: %q", accounts))
}

func printClaims(p *command.Process, file books.DisputeFile) {
	printRow(p.Stderr, "finding_id", "state", "kind", "account", "invoice_no", "tracking_no", "amount_claimed")
	for _, f := range file.Claims {
		printRow(p.Stdout, f.ID, f.State, f.Kind, f.Account, f.InvoiceNo, f.TrackingNo, money(f.Held(), f.Billed.Currency))
	}
}

func describeClaims(file books.DisputeFile) string {
	text, joint, totals := audit.Count(int64(len(file.Claims)), "claim"), " for ", file.Totals()
	for _, currency := range slices.Sorted(maps.Keys(totals)) {
		text, joint = text+joint+money(totals[currency], currency), " and "
	}
	return text
}
