package riverpatch

import (
	"context"
	"fmt"

	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/rivertype"
)

// QueueCreateOrSetUpdatedAt backdates this worker's report of a queue by 15 minutes, and keeps a later one.
// A recent report then shows that a worker of an earlier release serves the queue, which is all that such a
// worker records. The view earlier_release_accounts depends on this. Other readers allow an hour or more.
func (e executor) QueueCreateOrSetUpdatedAt(
	ctx context.Context, params *riverdriver.QueueCreateOrSetUpdatedAtParams,
) (*rivertype.Queue, error) {
	if err := e.Exec(ctx, `
		INSERT INTO river_queue AS q (name, created_at, metadata, updated_at) VALUES ($1, now(), '{}', now() - interval '15 minutes')
		ON CONFLICT (name) DO UPDATE SET updated_at = greatest(least(q.updated_at, now()), excluded.updated_at)`, params.Name); err != nil {
		return nil, fmt.Errorf("reporting queue %s: %w", params.Name, err)
	}
	return e.QueueGet(ctx, &riverdriver.QueueGetParams{Name: params.Name, Schema: params.Schema})
}
