package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"uuid"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order/settlement"
	"waybill/order/settlement/history"
	"waybill/outbox/settle"
	"waybill/storage/audit"
)

// settleManyCommand settles many orders after a preview.
type settleManyCommand struct {
	service.Database  `embed:""`
	service.Retention `embed:""`
	command.ActorFlag `embed:""`

	Carriers string `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml."`

	Intents []string `arg:"" optional:"" name:"intent-id" help:"The selected intents, at most 1000. Without any, --carrier selects all that need review at an account."`
	Carrier string   `placeholder:"NAME" help:"The account, as named in carriers.yaml."`
	Verdict string   `placeholder:"VERDICT" help:"The verdict for a selection: bought (as each order's evidence shows), not_bought_try_again or not_bought_give_up."`
	File    string   `placeholder:"CSV" help:"The account's shipping history, at most 16 MiB and 50000 rows. Its rows are matched by Waybill's reference."`
	Absent  string   `placeholder:"VERDICT" help:"The verdict for orders that need review and are not in --file: not_bought_try_again or not_bought_give_up. By default they stay in doubt."`

	Save  string `xor:"step" placeholder:"FILE" help:"Write the previewed settlements to this new file, and change nothing."`
	Apply string `xor:"step" placeholder:"FILE" help:"Apply the settlements that --save wrote, without asking. Give the same selection or history again."`

	Why string `required:"" placeholder:"TEXT" help:"The evidence, such as 'shipping history of 28 December'. At most 200 bytes."`
}

// Help explains the steps.
func (settleManyCommand) Help() string {
	return "The command first prints what each order would become. On a terminal, it then asks before it settles anything. " +
		"In a script, run it with --save, read that file, and run it again with --apply. " +
		"An order that has changed since the preview is not settled, and makes the exit status 1. Repeating a run is harmless."
}

// Validate checks what can be checked before the database is opened.
func (c settleManyCommand) Validate() error {
	if err := errors.Join(c.Database.Validate(), c.Retention.Validate()); err != nil {
		return err
	}
	notBought := []string{string(settle.TryAgain), string(settle.GiveUp)}
	switch {
	case c.File != "" && (c.Verdict != "" || len(c.Intents) > 0):
		return errors.New("--file decides which orders were bought, so it takes neither --verdict nor intent ids")
	case c.File != "" && c.Carrier == "":
		return errors.New("--file needs --carrier: the account whose history it is")
	case c.Absent != "" && (c.File == "" || !slices.Contains(notBought, c.Absent)):
		return errors.New("--absent needs --file, and must be " + strings.Join(notBought, " or "))
	case c.File == "" && (c.Carrier == "") == (len(c.Intents) == 0):
		return errors.New("give either intent ids, or --carrier, or --carrier and --file")
	case c.File == "" && c.Verdict != string(settle.Bought) && !slices.Contains(notBought, c.Verdict):
		return errors.New("a selection needs --verdict: bought, " + strings.Join(notBought, " or "))
	case c.Why != "" && settlement.CheckWhy(c.Why) != nil:
		return fmt.Errorf("--why: %w", settlement.CheckWhy(c.Why))
	}
	_, err := c.selection()
	return err
}

// selection returns the named intents, whatever their attempts are.
func (c settleManyCommand) selection() ([]settlement.Item, error) {
	texts := make([]string, len(c.Intents))
	for i, id := range c.Intents {
		if _, err := uuid.Parse(id); err != nil {
			return nil, fmt.Errorf("%q is not a valid intent id", id)
		}
		texts[i] = id + ":0"
	}
	return settlement.ParseItems(texts)
}

// Run previews the settlements, and applies those that the operator approves.
func (c settleManyCommand) Run(p *command.Process) error { return c.run(p, terminalQuestions(p)) }

func (c settleManyCommand) run(p *command.Process, ask asker) error {
	content, err := readLimited(c.File)
	if err != nil {
		return err
	}
	approved, err := readSaved(c.Apply)
	if err != nil {
		return err
	}
	if c.Apply == "" && (c.Save != "" || ask == nil) {
		c.Database = c.ForReading() // Only a preview is possible.
	}
	carriers, err := loadAccounts(p, c.Carriers)
	if err != nil {
		return err
	}
	return withSettler(p, c.Database, c.KeyTTL, carriers, func(s settlement.Settler) error {
		plan, err := c.plan(p.Ctx, s, content)
		if err != nil {
			return err
		}
		if c.Apply == "" {
			if err := printPlan(p.Stdout, plan); err != nil {
				return err
			}
			if approved, err = c.approve(p, plan, ask); len(approved) == 0 {
				return err
			}
		}
		return printReport(p.Stdout, s.Apply(p.Ctx, plan, approved, c.Actor, c.Why))
	})
}

func (c settleManyCommand) plan(ctx context.Context, s settlement.Settler, content []byte) (*settlement.Plan, error) {
	switch {
	case c.File != "":
		return s.PlanHistory(ctx, settlement.History{Account: c.Carrier, Content: content, Absent: settle.Verdict(c.Absent)})
	case c.Carrier != "":
		return s.PlanAccount(ctx, c.Carrier, settle.Verdict(c.Verdict))
	}
	items, err := c.selection()
	if err != nil {
		return nil, err
	}
	return s.PlanSelection(ctx, items, settle.Verdict(c.Verdict))
}

// approve returns the settlements that the operator approves on a terminal. Otherwise it says how to go on.
func (c settleManyCommand) approve(p *command.Process, plan *settlement.Plan, ask asker) (approved []settlement.Item, err error) {
	entries, flagged := plan.Ready(), plan.Flagged()
	switch {
	case c.Save != "":
		if err = save(c.Save, plan); err == nil {
			fmt.Fprintf(p.Stderr, "Nothing was changed. To settle the orders in %s, repeat this command with --apply in place of --save.\n", c.Save)
		}
		return nil, err
	case len(entries)+len(flagged) == 0:
		fmt.Fprintln(p.Stderr, "There is nothing to settle.")
		return nil, nil
	case ask == nil:
		fmt.Fprintln(p.Stderr, "Nothing was changed. To settle these orders, run this command on a terminal, or use --save and then --apply.")
		return nil, nil
	}
	if len(flagged) > 0 && ask(fmt.Sprintf("Include the %s with warnings?", orders(len(flagged)))) {
		entries = append(entries, flagged...)
	}
	if len(entries) == 0 || !ask(fmt.Sprintf("Settle %s? This cannot be undone.", orders(len(entries)))) {
		return nil, errCancelled
	}
	for _, e := range entries {
		approved = append(approved, e.Item())
	}
	return approved, nil
}

func orders(n int) string { return audit.Count(int64(n), "order") }

// readLimited returns nil for an empty path. It stops reading as soon as the file is too large.
func readLimited(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	file, err := os.Open(path) //nolint:gosec // G304: the operator names the file.
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	content, err := io.ReadAll(io.LimitReader(file, history.MaxBytes+1))
	if len(content) > history.MaxBytes {
		return nil, fmt.Errorf("%s: %w", path, history.ErrTooLarge)
	}
	return content, err
}
