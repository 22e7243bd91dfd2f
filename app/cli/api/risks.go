package api

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order"
)

type risksCommand struct {
	service.Database `embed:""`

	Days uint16 `default:"90" placeholder:"N" help:"Include the calls of the last N days (default ${default})."`
}

// Run prints what each account has risked by closing calls without proof.
func (c risksCommand) Run(p *command.Process) error {
	return withOrders(p, c.ForReading(), func(orders *order.Service) error {
		risks, listErr := orders.AccountRecords().Risks(p.Ctx, time.Duration(c.Days)*24*time.Hour)
		names, err := orders.AccountRecords().Names(p.Ctx)
		if err := cmp.Or(listErr, err); err != nil {
			return err
		}
		if len(risks) == 0 {
			_, err := fmt.Fprintf(p.Stdout, "No purchase was risked in the last %d days.\n", c.Days)
			return err
		}
		table := command.NewTable(p.Stdout, "ACCOUNT", "CALLS", "CENTS RISKED", "TODAY", "LABELS FOUND", "VOIDED", "CENTS BILLED", "CREDITED")
		for _, r := range risks {
			table.Row(names.Name(r.Carrier), r.Calls, r.RiskedCents, r.RiskedTodayCents, r.Found, r.Voided, r.BilledCents, r.CreditedCents)
		}
		for _, r := range risks {
			if len(r.Kept) > 0 {
				fmt.Fprintf(table, "\nThese labels at %s were not voided, because they may be in use. Void each unused one in the carrier's portal:\n  %s\n",
					names.Name(r.Carrier), strings.Join(r.Kept, "\n  "))
			}
		}
		return table.Flush()
	})
}
