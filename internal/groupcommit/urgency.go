package groupcommit

import "context"

// Urgency says how long an item may wait for others to share its transaction.
type Urgency int

const (
	// Paced items wait briefly, and only under heavy load. See [Pace]. This is the default.
	Paced Urgency = iota

	// Immediate items never wait for others. They take the items that are already waiting with them.
	Immediate

	// Patient items wait for up to [Config.Linger], whatever the load.
	Patient

	urgencies = iota
)

type urgencyKey struct{}

// WithUrgency sets the urgency of the items that are handed over with the returned context.
func WithUrgency(ctx context.Context, u Urgency) context.Context {
	return context.WithValue(ctx, urgencyKey{}, u)
}

// UrgencyOf returns the urgency that a context gives its items.
func UrgencyOf(ctx context.Context) Urgency {
	u, _ := ctx.Value(urgencyKey{}).(Urgency)
	return u
}
