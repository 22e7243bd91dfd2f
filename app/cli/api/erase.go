package api

import (
	"errors"
	"fmt"
	"time"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order"
	"waybill/outbox/problem"
)

type eraseCommand struct {
	service.Database  `embed:""`
	command.ActorFlag `embed:""`

	Order string `arg:"" name:"order-id" help:"The order, with all its parcels and versions."`
	Shop  string `placeholder:"NAME" help:"The order's shop, if it has one."`
	Why   string `required:"" placeholder:"TEXT" help:"The reason, for the audit log. Do not name the customer."`
}

// Run erases the order. It is safe to repeat.
func (c eraseCommand) Run(p *command.Process) error {
	return withOrders(p, c.Database, func(orders *order.Service) error {
		erasure, err := orders.Erase(p.Ctx, c.Shop, c.Order, c.Actor, reason(p, c.Why))
		if errors.Is(err, problem.ErrNotFound) {
			return fmt.Errorf("order %q not found: check the id and --shop", c.Order)
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "Intents erased: %d.\nTheir labels can no longer be printed. Void a label only if nobody will ship with it.\n", erasure.Intents)
		if until := erasure.FormsKeptUntil; until != nil {
			fmt.Fprintf(p.Stderr, "A manifest's form lists this order, and the driver may still need it. A worker deletes the form at %s.\n", until.Format(time.RFC3339))
		}
		return nil
	})
}
