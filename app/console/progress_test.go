package console

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProgressIsShownToItsSessionUntilTheRequestEnds(t *testing.T) {
	t.Parallel()
	c, preview := new(Console), &request{token: "clerk"}
	shown := func(token string) string {
		w := httptest.NewRecorder()
		require.NoError(t, c.showProgress(&request{token: token, w: w}))
		return w.Body.String()
	}
	c.booksWithProgress(preview).OnStep("Step 1 of 2")
	require.Equal(t, "Step 1 of 2", shown("clerk"))
	require.Empty(t, shown("other"))
	preview.end()
	require.Empty(t, shown("clerk"))
}
