package pgcluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"waybill/internal/daemon"
)

// requirePassword gives the superuser a new random password, and makes every connection authenticate. It uses
// single-user mode, so it needs no earlier password, and nobody can connect before it has finished.
func (c *Cluster) requirePassword(ctx context.Context) error {
	c.password = rand.Text()
	cmd := c.user.Command(ctx, c.dir, c.Program("postgres"), "--single", "-D", c.dataDir(),
		"-c", "exit_on_error=on", "-c", "log_min_error_statement=panic", "postgres")
	cmd.Stdin = strings.NewReader("ALTER ROLE " + superuser + " PASSWORD '" + c.password + "'\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("setting the cluster's password: %w: %s", err, daemon.Tail(out))
	}
	const rules = "local all all scram-sha-256\nhost all all 127.0.0.1/32 scram-sha-256\n"
	if err := os.WriteFile(filepath.Join(c.dataDir(), "pg_hba.conf"), []byte(rules), 0o600); err != nil {
		return fmt.Errorf("writing the cluster's authentication rules: %w", err)
	}
	return nil
}
