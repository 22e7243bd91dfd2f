package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/cenkalti/backoff/v7"
)

type holdRequest struct {
	On bool `json:"on"`
}

// Hold puts a label on hold, which keeps it out of bulk and automatic voids. The carrier is not told.
func (c *Client) Hold(ctx context.Context, labelID string) (Label, error) {
	return c.hold(ctx, "holding", labelID, true)
}

// Release ends a hold, if there is one.
func (c *Client) Release(ctx context.Context, labelID string) (Label, error) {
	return c.hold(ctx, "releasing", labelID, false)
}

func (c *Client) hold(ctx context.Context, doing, id string, on bool) (Label, error) {
	return ask[Label](ctx, c, request{
		doing: doing + " label " + id, method: http.MethodPut, path: labelPath(id, "hold"), body: holdRequest{On: on},
	})
}

// Change holds new values for a label's fields. Nil fields keep their values.
type Change struct {
	Note            *string `json:"note,omitzero"`
	CustomReference *string `json:"custom_reference,omitzero"`

	// WeightG is the corrected weight in grams.
	WeightG *int `json:"weight_g,omitzero"`
}

// Revise updates a label that was read earlier. It returns PreconditionFailed if the label has changed
// since. Read it again in that case: an attempt whose response was lost may have been applied.
func (c *Client) Revise(ctx context.Context, read Label, change Change) (Label, error) {
	return ask[Label](ctx, c, request{
		doing: "revising label " + read.LabelID, method: http.MethodPatch, path: labelPath(read.LabelID),
		header: "If-Match", value: fmt.Sprintf(`"v%d"`, read.Revision),
		body: change,
	})
}

// Void requests a void and returns without waiting. VoidState shows the progress. Repeating it calls
// the carrier again only if the void is in doubt.
func (c *Client) Void(ctx context.Context, labelID string) (Label, error) {
	return ask[Label](ctx, c, request{doing: "voiding label " + labelID, method: http.MethodDelete, path: labelPath(labelID)})
}

var errBeingVoided = errors.New("the carrier is being asked")

// AwaitVoid requests a void and waits for the result. A refusal is not an error, so check VoidState.
func (c *Client) AwaitVoid(ctx context.Context, labelID string) (Label, error) {
	label, err := c.Void(ctx, labelID)
	if err != nil || label.VoidState != VoidRequested {
		return label, err
	}
	label, err = retry(ctx, newPause(), func() (Label, error) {
		// Poll with a read, because another Void would restart a void that is in doubt.
		now, err := c.Label(ctx, labelID)
		switch {
		case err != nil:
			return label, backoff.Permanent(err)
		case now.VoidState == VoidRequested:
			return now, errBeingVoided
		default:
			return now, nil
		}
	})
	var failed *Error
	if err != nil && !errors.As(err, &failed) {
		err = fmt.Errorf("voiding label %s: %w", labelID, &Error{Err: err}) // The context has ended.
	}
	return label, err
}
