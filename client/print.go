package client

import (
	"context"
	"net/http"
)

// PrintRequest asks for several labels as one document.
type PrintRequest struct {
	// IDs lists up to 500 labels, or the intents that bought them, in the order of printing.
	IDs []string `json:"ids,omitzero"`

	// LabelIDs is another name for IDs. Set only one of them.
	LabelIDs []string `json:"label_ids,omitzero"`

	// Format is PDF (the default) or ZPL.
	Format Format `json:"format,omitzero"`

	// Forms adds each label's forms after it.
	Forms bool `json:"forms,omitzero"`
}

// Unprintable is a label that made [Client.Print] fail.
type Unprintable struct {
	// Index is the position of ID in the request, from 0.
	Index int    `json:"index"`
	ID    string `json:"id"`

	// Reason is a code such as "voided". Only "pending" can end without further action.
	Reason string `json:"reason"`
	Detail string `json:"detail"`
}

// Print returns the labels as one document. If any cannot be printed, it fails with LabelsNotPrintable, and
// [Problem.Unprintable] lists those labels.
func (c *Client) Print(ctx context.Context, r PrintRequest) (Document, error) {
	var d Document
	err := c.do(ctx, request{doing: "printing labels", method: http.MethodPost, path: "/v1/prints", body: r, slow: true, read: readDocument(&d)})
	return d, err
}
