package client

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const stoppedAndVoiding = `{"stopped": true, "revision": 2, "parcels": [], "labels": [{"label_id": "l", "void_state": "requested"}]}`

func TestAStopHoldsWhileAVoidTakesHours(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := answering(t, says(http.StatusAccepted, stoppedAndVoiding, "Retry-After", "1"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		order, err := c.Stop(ctx, parcel.ShopOrderID(), AnyRevision)
		require.NoError(t, err)
		require.True(t, order.Stopped)

		order, err = c.AwaitStop(ctx, parcel.ShopOrderID(), AnyRevision)
		requireOnly(t, ErrAgain, err)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.True(t, order.Stopped)
	})
}

func TestAwaitStopDoesNotUndoAResume(t *testing.T) {
	t.Parallel()
	order, err := answering(t, func(r *http.Request) (*http.Response, error) {
		switch {
		case r.Method == http.MethodGet:
			return says(http.StatusOK, `{"stopped": false, "revision": 3, "parcels": []}`)(r)
		case r.Header.Get("If-Match") == `"v2"`:
			return means(http.StatusPreconditionFailed, PreconditionFailed, "")(r)
		default:
			return says(http.StatusAccepted, stoppedAndVoiding)(r)
		}
	}).AwaitStop(t.Context(), parcel.ShopOrderID(), AnyRevision)
	require.ErrorIs(t, err, PreconditionFailed)
	require.False(t, order.Stopped)
}
