package pgcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"waybill/internal/daemon"
)

// TemplateVariable is the environment variable with a data folder that was never served. Clusters that are not Durable
// begin as copies of it: initdb takes ten times as long. Postgres' own tests name theirs so too.
const TemplateVariable = "INITDB_TEMPLATE"

// Template is the folder for [TemplateVariable], if the cluster's Config asked for one. It goes with the cluster.
func (c *Cluster) Template() string { return filepath.Join(c.dir, "template") }

// fill makes the data folder, in the quickest way there is.
func (c *Cluster) fill(ctx context.Context) error {
	template := os.Getenv(TemplateVariable)
	switch {
	case c.config.Init != nil:
		return c.run(ctx, append(slices.Clone(c.config.Init), "--pgdata="+c.dataDir())...)
	case template != "" && !c.config.Durable:
		return c.copyFolder(ctx, template, c.dataDir())
	default:
		return c.initdb(ctx)
	}
}

// copyFolder copies a data folder of a server that does not run, with its modes, which the server insists on.
func (c *Cluster) copyFolder(ctx context.Context, from, to string) error {
	return c.run(ctx, "/bin/cp", "-RPp", from, to)
}

// run runs a command as the server's user.
func (c *Cluster) run(ctx context.Context, argv ...string) error {
	if out, err := c.user.Command(ctx, c.dir, argv[0], argv[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("running %s: %w: %s", filepath.Base(argv[0]), err, daemon.Tail(out))
	}
	return nil
}
