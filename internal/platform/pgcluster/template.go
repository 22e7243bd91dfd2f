package pgcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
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
	case c.config.source != nil:
		return c.copyData(ctx)
	case template != "" && !c.config.Durable:
		return c.copyFolder(ctx, template, c.dataDir())
	default:
		return c.initdb(ctx)
	}
}

// copyFolder copies a data folder of a server that does not run, with its modes, which the server insists on.
func (c *Cluster) copyFolder(ctx context.Context, from, to string) error {
	cmd := c.user.command(ctx, "/bin/cp", "-RPp", from, to)
	cmd.Dir = c.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("copying the data folder %s: %w: %s", from, err, strings.TrimSpace(string(out)))
	}
	return nil
}
