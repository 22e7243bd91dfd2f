package dev

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

var errRealDatabase = errors.New(`DATABASE_URL names a database that holds real orders or an installation's API keys, ` +
	`so nothing was changed. "waybill run" is for trying Waybill: run "unset DATABASE_URL" to give it a private database. ` +
	`To start your installation, run "waybill api serve" and "waybill worker"`)

// usageQuery describes who has used a database. It runs before the migration, so it must work with every schema.
// Labels in the simulator's own protocol have tracking numbers that begin with SIM.
const usageQuery = `
	SELECT
		ARRAY(SELECT caller_id FROM api_keys ORDER BY created_at LIMIT 2),
		EXISTS (SELECT FROM labels WHERE tracking_no LIKE 'SIM%'),
		ARRAY(SELECT tracking_no FROM labels AS l
			WHERE tracking_no NOT LIKE 'SIM%' AND to_jsonb(l) ->> 'test_mode' IS DISTINCT FROM 'true' LIMIT 100)`

// checkNotInUse refuses the database of a real installation. That is a database with a label that neither a sandbox
// nor the simulator has sold, or one that has API keys but shows no sign of "waybill run".
func (d *database) checkNotInUse(ctx context.Context, ledgerPath string) error {
	hasTables, err := d.count(ctx, `SELECT count(to_regclass('labels'))`)
	if err != nil || hasTables == 0 {
		return err
	}
	conn, err := pgx.Connect(ctx, d.url)
	if err != nil {
		return err
	}
	var firstCallers, otherLabels []string
	var simulated bool
	err = conn.QueryRow(ctx, usageQuery).Scan(&firstCallers, &simulated, &otherLabels)
	if err = errors.Join(err, conn.Close(context.WithoutCancel(ctx))); err != nil {
		return err
	}
	ledger, err := os.ReadFile(ledgerPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	sold := string(ledger)
	realLabel := slices.ContainsFunc(otherLabels, func(trackingNo string) bool { return !strings.Contains(sold, trackingNo) })
	ours := simulated || len(firstCallers) == 0 || slices.Equal(firstCallers, []string{clientKey.caller, consoleKey.caller})
	if realLabel || !ours {
		return errRealDatabase
	}
	return nil
}
