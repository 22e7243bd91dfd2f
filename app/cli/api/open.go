package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/app/caller"
	"waybill/app/cli/oneshot"
	"waybill/app/console/session"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/outbox"
	"waybill/outbox/recovery"
	"waybill/storage/audit"
	"waybill/storage/objectstore"
	"waybill/webhook"
)

// This file opens the database for the commands. A command gets the owner of its operation, and no store.

func withOrders(p *command.Process, db service.Database, do func(*order.Service) error) error {
	return oneshot.WithOutbox(p, db, outbox.Config{}, func(box *outbox.Outbox) error { return do(&order.Service{Outbox: box}) })
}

func withRecovery(p *command.Process, db service.Database, do func(recovery.Store) error) error {
	return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error { return do(recovery.Store{DB: pool}) })
}

// loadAccounts reads carriers.yaml for a command that calls no carrier, and so needs none of the accounts' secrets.
func loadAccounts(p *command.Process, path string) (*catalog.Catalog, error) {
	carriers, err := catalog.Load(path, func(name string) string { return cmp.Or(p.Getenv(name), "unused") })
	if err != nil {
		return nil, fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	return carriers, nil
}

// withSettler takes nil if the command has no carriers.yaml.
func withSettler(p *command.Process, db service.Database, keyTTL time.Duration, carriers *catalog.Catalog, do func(settlement.Settler) error) error {
	return oneshot.WithOutbox(p, db, outbox.Config{KeyTTL: keyTTL}, func(box *outbox.Outbox) error {
		if carriers == nil {
			return do(settlement.Settler{Outbox: box})
		}
		names, err := box.Accounts.Names(p.Ctx)
		if err != nil {
			return err
		}
		if carriers, err = carriers.WithIDs(names.IDs()); err != nil {
			return err
		}
		return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error {
			return do(settlement.Settler{Outbox: box, Records: records.Store{DB: pool}, Carriers: carriers})
		})
	})
}

func withSessions(p *command.Process, db service.Database, do func(session.Store) error) error {
	return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error { return do(session.Store{DB: pool}) })
}

func withKeys(p *command.Process, db service.Database, do func(context.Context, *caller.Keys) error) error {
	return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error { return do(audit.Flags{}.Context(p.Ctx), caller.New(pool, p.Now)) })
}

func withEndpoints(p *command.Process, db service.Database, do func(context.Context, *webhook.Endpoints) error) error {
	keyring, err := webhook.ParseKeyring(p.Getenv(webhook.KeysVariable))
	if err != nil {
		return err
	}
	return oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error {
		return do(audit.Flags{}.Context(p.Ctx), webhook.NewEndpoints(pool, keyring))
	})
}

// remindOfTakeOver names the step that a document store needs after a recovery has begun or has been dismissed.
func remindOfTakeOver(p *command.Process, out io.Writer, db service.Database) {
	// An operator's role may be unable to read the stores. The command has done its work regardless.
	_ = oneshot.WithPool(p, db, func(pool *pgxpool.Pool) error {
		stores, err := objectstore.New(objectstore.Config{DB: pool, Now: p.Now})
		if err != nil {
			return err
		}
		due, err := stores.AwaitsTakeOver(p.Ctx)
		if due {
			fmt.Fprintln(out, "\nUnless this database is a copy for testing, also run \"waybill documents take-over\". "+
				"Until then, the document store gets no uploads, and cannot reveal another restore.")
		}
		return err
	})
}
