package api

import (
	"context"
	"fmt"
	"time"

	"waybill/app/caller"
	"waybill/internal/command"
)

// Run makes a key. Nothing but the key goes to standard output, so that scripts can take it.
func (c createKeyCommand) Run(p *command.Process) error {
	return withKeys(p, c.Database, func(ctx context.Context, keys *caller.Keys) error {
		scopes, err := caller.ParseScopes(c.Scopes)
		if err != nil {
			return err
		}
		var lifetime time.Duration
		if c.ExpiresIn != nil {
			lifetime = *c.ExpiresIn
		}
		key, err := keys.Create(ctx, c.Caller, scopes, lifetime)
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "API key %s for %s with %s. It is not shown again.\n", key.ID(), c.Caller, scopes)
		fmt.Fprintln(p.Stdout, key.Reveal())
		return nil
	})
}

// Validate checks caller and scopes before the database is opened.
func (c createKeyCommand) Validate() error {
	if err := c.Database.Validate(); err != nil {
		return err
	}
	if c.ExpiresIn != nil && *c.ExpiresIn <= 0 {
		return fmt.Errorf("--expires-in: %s is not positive; omit it for a key that never expires", c.ExpiresIn)
	}
	if c.Caller == "" || len(c.Scopes) == 0 {
		return nil // kong says which flag is missing
	}
	if err := caller.CheckName(c.Caller); err != nil {
		return err
	}
	_, err := caller.ParseScopes(c.Scopes)
	return err
}

// Run lists the keys as a table.
func (c listKeysCommand) Run(p *command.Process) error {
	return withKeys(p, c.ForReading(), func(ctx context.Context, keys *caller.Keys) error {
		infos, err := keys.List(ctx)
		if err != nil {
			return err
		}
		table := command.NewTable(p.Stdout)
		row := func(cells ...any) {
			if !c.Wide {
				cells = cells[:len(cells)-2]
			}
			table.Row(cells...)
		}
		row("KEY ID", "CALLER", "SCOPES", "CREATED", "REVOKED", "EXPIRES", "LAST USED")
		for _, info := range infos {
			row(info.ID, info.CallerID, info.Scopes.String(),
				timeCell(&info.CreatedAt), timeCell(info.RevokedAt), timeCell(info.ExpiresAt), timeCell(info.LastUsedAt))
		}
		return table.Flush()
	})
}

func timeCell(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}

// Run revokes a key.
func (c revokeKeyCommand) Run(p *command.Process) error {
	return withKeys(p, c.Database, func(_ context.Context, keys *caller.Keys) error {
		if err := keys.Revoke(attributed(p, c.Audit), c.KeyID); err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "API key %s is revoked.\n", c.KeyID)
		return nil
	})
}
