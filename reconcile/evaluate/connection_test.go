package evaluate

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestPlannerSettingsLastAsLongAsTheirSteps(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s, err := Open(ctx, testdb.New(t).Config().ConnConfig, Keep)
	require.NoError(t, err)
	defer s.Close(ctx)
	var commits int
	c, err := s.connect(ctx, 10, func() error {
		commits++
		return nil
	})
	require.NoError(t, err)
	defer c.release(ctx)
	c.readInRanges()

	expect := func(want, when string) step {
		return func(ctx context.Context) error {
			var got string
			err := c.QueryRow(ctx, `SELECT current_setting('enable_nestloop') || ' ' || current_setting('enable_sort')`).Scan(&got)
			require.Equal(t, want, got, when)
			return err
		}
	}
	fillRange := func(ctx context.Context) error { return c.count(ctx, 10) }
	require.NoError(t, inOrder(ctx,
		c.withPlanner(plannerSettings{"enable_nestloop": "off"},
			expect("off on", "at first"),
			c.endRange, expect("off on", "after a commit"),
			c.withPlanner(plannerSettings{"enable_nestloop": "off", "enable_sort": "off"}, fillRange, expect("off off", "after a full range")),
			expect("off on", "after inner steps with the same setting"),
			c.withPlanner(plannerSettings{"enable_nestloop": "on"}, c.endRange, expect("on on", "in inner steps with another value")),
			c.startWriting, expect("off on", "while writing")),
		expect("on on", "after the steps"),
		c.endRange, expect("on on", "after a later commit")))
	require.Equal(t, 5, commits)
}
