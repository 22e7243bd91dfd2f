package dev

import (
	"context"
	"os"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
)

// toolsCmd installs ahead of time.
type toolsCmd struct{}

// Run finds or installs what tests and the demo need besides Go.
func (*toolsCmd) Run(ctx context.Context) error {
	if _, err := pgcluster.BinDir(ctx, os.Stderr); err != nil {
		return err
	}
	for _, program := range []string{"pgbouncer", "strace"} {
		if _, err := daemon.Ensure(ctx, os.Stderr, program, program); err != nil {
			return err
		}
	}
	return nil
}
