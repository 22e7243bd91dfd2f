package accountid

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier/carrierkind"
	"waybill/storage/audit"
)

// Plan is what starting a process with some accounts does.
type Plan struct {
	// IDs maps the accounts' names, and their former names, to their ids.
	IDs map[string]string

	// Renames lists the accounts whose name changes.
	Renames []Rename

	// Changed lists the ids of the accounts whose base URL or account number changes.
	Changed []string

	// Crossings lists the entries that become another account, because they leave or enter a test environment.
	Crossings []Crossing

	// Environments holds the environment of every current and former account by id, as far as it is known.
	Environments map[string]carrierkind.Environment

	// Suspects lists the new accounts that may be renamed ones. Their From has sold labels under the same
	// account number but has no record, because only earlier releases have used it.
	Suspects []Rename
}

// Rename is the change of an account's name.
type Rename struct{ ID, From, To string }

// usage is an id that has state or labels, and the account number on those labels.
type usage struct{ ID, Number string }

// Preview returns what Register would do. It writes nothing.
func Preview(ctx context.Context, db Querier, accounts []Account) (Plan, error) {
	h, err := Load(ctx, db)
	if err != nil {
		return Plan{}, err
	}
	if err := h.loadEvidence(ctx, db); err != nil {
		return Plan{}, err
	}
	// A loose index scan: one probe per account.
	rows, _ := db.Query(ctx, `
		WITH RECURSIVE sold AS (
			(SELECT carrier, account FROM labels ORDER BY 1, 2 LIMIT 1)
			UNION ALL
			SELECT n.* FROM sold AS s, LATERAL (
				SELECT carrier, account FROM labels WHERE (carrier, account) > (s.carrier, s.account) ORDER BY 1, 2 LIMIT 1
			) AS n
		)
		SELECT carrier, account FROM sold UNION TABLE archived_accounts UNION ALL SELECT carrier, '' FROM carrier_accounts`)
	used, err := pgx.CollectRows(rows, pgx.RowToStructByPos[usage])
	if err != nil {
		return Plan{}, fmt.Errorf("listing the carrier accounts in use: %w", err)
	}
	return h.plan(accounts, used)
}

func (h History) plan(accounts []Account, used []usage) (p Plan, err error) {
	var unrecorded []string
	for _, u := range used {
		if !h.latest(u.ID).Latest {
			unrecorded = append(unrecorded, u.ID)
		}
	}
	if p.IDs, err = h.Match(accounts, unrecorded); err != nil {
		return Plan{}, err
	}
	h.planCrossings(&p, accounts)
	for _, a := range accounts {
		id := p.IDs[a.Name]
		known := h.latest(id).Latest || slices.Contains(unrecorded, id)
		if known && h.Name(id) != a.Name {
			p.Renames = append(p.Renames, Rename{id, h.Name(id), a.Name})
		}
		if was := h.latest(id); was.Latest && was.Fingerprint != a.Fingerprint {
			p.Changed = append(p.Changed, id)
		}
		for _, u := range used {
			if !known && a.ID == "" && u.Number == a.Number && slices.Contains(unrecorded, u.ID) && p.IDs[u.ID] == "" {
				p.Suspects = append(p.Suspects, Rename{u.ID, u.ID, a.Name})
			}
		}
	}
	return p, nil
}

// Register finds the ids of a starting process's accounts, makes their names the current ones, and writes
// each change to the audit log. The error wraps ErrAmbiguous if an account needs an explicit id, and ErrCrossing if
// an account must not have its id.
func Register(ctx context.Context, db *pgxpool.Pool, accounts []Account, actor string) (p Plan, err error) {
	// The reads must see the commit of the process that held the lock before.
	err = pgx.BeginTxFunc(ctx, db, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		// The timeout keeps a frozen process from blocking the start of all others.
		if _, err := tx.Exec(ctx, `
			SET LOCAL idle_in_transaction_session_timeout = '30s';
			LOCK TABLE account_names IN SHARE ROW EXCLUSIVE MODE`); err != nil {
			return err
		}
		if p, err = Preview(ctx, tx, accounts); err != nil {
			return err
		}
		batch := &pgx.Batch{}
		batch.Queue(`UPDATE account_names SET configured = false WHERE configured`)
		for _, a := range accounts {
			batch.Queue(`UPDATE account_names SET latest = false WHERE carrier = $1 AND latest`, p.IDs[a.Name])
			batch.Queue(`
				INSERT INTO account_names (carrier, name, kind, fingerprint, settings, environment, latest, configured)
				VALUES ($1, $2, $3, $4, $5, $6, true, true)
				ON CONFLICT (carrier, name, fingerprint) DO UPDATE
				SET settings = $5, environment = $6, named_at = clock_timestamp(), latest = true, configured = true`,
				p.IDs[a.Name], a.Name, a.Kind, a.Fingerprint, a.Settings, p.Environments[p.IDs[a.Name]])
		}
		const record = audit.Insert + `VALUES ($1, $2, $3, $4)`
		for _, r := range p.Renames {
			batch.Queue(record, actor, audit.RenameAccount, r.ID, "renamed from "+r.From+" to "+r.To+" in carriers.yaml")
		}
		for _, id := range p.Changed {
			batch.Queue(record, actor, audit.ChangeAccount, id, "base_url or account changed in carriers.yaml")
		}
		for _, c := range p.Crossings {
			batch.Queue(`UPDATE account_names SET environment = $2 WHERE carrier = $1 AND latest`, c.FromID, c.From)
			batch.Queue(record, actor, audit.ChangeAccount, c.FromID,
				fmt.Sprintf("changed from %s to %s, so %s is now the account with the id %s", c.From, c.To, c.Name, c.ToID))
		}
		return tx.SendBatch(ctx, batch).Close()
	})
	if err != nil {
		return Plan{}, fmt.Errorf("registering the carrier accounts: %w", err)
	}
	return p, nil
}
