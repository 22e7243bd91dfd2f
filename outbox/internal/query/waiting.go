package query

import "time"

// Priority decides which of the orders that wait for a carrier account goes first.
type Priority string

// The priorities. The zero value means PriorityNormal.
const (
	PriorityHigh   Priority = "high"
	PriorityNormal Priority = "normal"
	PriorityLow    Priority = "low"
)

// Waiting says why an unfinished intent is not being worked on.
type Waiting struct {
	// Reason is empty unless the intent waits for a carrier account.
	Reason string

	// Carrier is that account. While an order collects quotes, it may differ from the order's carrier.
	Carrier string

	// Ahead is the number of waiting requests that go first, and Estimate the expected time until the
	// intent's turn, or 0 if it is unknown. Lists fill in neither.
	Ahead    int
	Estimate time.Duration
}
