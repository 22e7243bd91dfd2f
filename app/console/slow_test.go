package console

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWaitingUploadsBlockNoExport(t *testing.T) {
	t.Parallel()
	c := New(Config{})
	begin := func() *request {
		r := &request{Request: httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), w: httptest.NewRecorder(), untimed: t.Context()}
		require.NoError(t, c.parseInTurn(r))
		return r
	}
	running := begin()
	require.NoError(t, running.takeTurn(c.fileSlot))
	var uploads sync.WaitGroup
	for range 2 * slowAtOnce {
		r := begin()
		uploads.Go(func() {
			defer r.end()
			if err := r.takeTurn(c.fileSlot); err != nil {
				t.Error(err)
			}
		})
	}
	first, second := begin(), begin()
	require.Len(t, c.slowSlots, 2, "two exports run while the uploads wait")
	for _, r := range []*request{first, second, running} {
		r.end()
	}
	uploads.Wait()
	require.Zero(t, len(c.slowSlots)+len(c.fileSlot))
}
