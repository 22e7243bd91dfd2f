package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/cenkalti/backoff/v7"
)

// AnyRevision makes [Client.Stop], [Client.AwaitStop] and [Client.Resume] unconditional.
const AnyRevision = 0

// Stop stops a shop's order, even one that Waybill has not seen yet. It cancels every outbound order and requests the void
// of every label that the carrier has not scanned. New orders other than returns then get OrderStopped.
//
// Stop does not wait for the carrier. If the error is nil, the stop holds, however long the voids take. A return that was
// ordered earlier is cancelled only by a call that finds all outbound labels void, so use [Client.AwaitStop] to cancel it too.
//
// The revision is AnyRevision or a [ShopOrder.Revision]. If the shop's order has been stopped and resumed since that revision,
// Stop returns PreconditionFailed. A late retry then cannot cancel the labels that were bought after the resumption.
func (c *Client) Stop(ctx context.Context, id ShopOrderID, revision int64) (ShopOrder, error) {
	return c.setStopped(ctx, "stopping", id, revision, true)
}

// Resume allows new orders for a stopped shop's order. It revives no cancelled order or voided label, so use
// [ShopOrder.Replacement] to ship a parcel after all, once it has no [NextOrder.WaitsFor]. The revision works as for [Client.Stop].
func (c *Client) Resume(ctx context.Context, id ShopOrderID, revision int64) (ShopOrder, error) {
	return c.setStopped(ctx, "resuming", id, revision, false)
}

func (c *Client) setStopped(ctx context.Context, doing string, id ShopOrderID, revision int64, on bool) (ShopOrder, error) {
	r := request{
		doing: doing + " the shop's order " + id.name(), method: http.MethodPut, path: "/v1/shop-order/stop", query: id.query(),
		body: holdRequest{On: on},
	}
	if revision != AnyRevision {
		r.header, r.value = "If-Match", fmt.Sprintf(`"v%d"`, revision)
	}
	return ask[ShopOrder](ctx, c, r)
}

// AwaitStop is [Client.Stop], but also waits until the cancelled purchases and the voids have ended, including those of
// earlier returns. A label that has left, or whose void was refused, is not an error, so check the VoidState of each label.
//
// The wait can take hours if a carrier is down or a purchase needs manual review. If the context ends first, AwaitStop returns
// ErrAgain with the latest state that it has read, and the stop holds if that state's Stopped is true. If someone resumes the
// shop's order during the wait, AwaitStop leaves it resumed and returns PreconditionFailed.
func (c *Client) AwaitStop(ctx context.Context, id ShopOrderID, revision int64) (ShopOrder, error) {
	latest, err := c.Stop(ctx, id, revision)
	if err != nil {
		return latest, err
	}
	revision = latest.Revision
	_, err = retry(ctx, newPause(), func() (none struct{}, _ error) {
		// Poll with a read, which does not count towards the caller's rate limit. The repeated stop cancels the earlier returns.
		now, err := c.ShopOrder(ctx, id)
		if err == nil {
			latest = now
			if !now.cancelling() || now.Revision != revision {
				now, err = c.Stop(ctx, id, revision)
			}
		}
		if err != nil {
			return none, backoff.Permanent(err)
		}
		if latest = now; now.cancelling() {
			return none, errBeingVoided
		}
		return none, nil
	})
	if _, classified := errors.AsType[*Error](err); err != nil && !classified {
		err = fmt.Errorf("stopping the shop's order %s: %w", id.name(), &Error{Err: err}) // The context has ended.
	}
	return latest, err
}

// cancelling reports whether a void is in progress, or a cancelled purchase may still produce a label to void.
func (o ShopOrder) cancelling() bool {
	return slices.ContainsFunc(o.Labels, func(l Label) bool { return l.VoidState == VoidRequested }) ||
		slices.ContainsFunc(o.Intents, func(i Intent) bool { return i.CancelRequested && (i.State == Pending || i.State == InDoubt) })
}
