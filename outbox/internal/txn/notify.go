package txn

import (
	"context"
	"slices"

	"waybill/internal/notify"
)

// afterCommit holds what a transaction has asked to be done once it has committed.
type afterCommit struct {
	notifications []notify.Notification
	calls         []func()
}

type afterCommitKey struct{}

// Notify sends a notification once the transaction whose context is ctx has committed. It does nothing for any other
// context. Receivers then learn of the change by polling.
func Notify(ctx context.Context, channel, payload string) {
	n := notify.Notification{Channel: channel, Payload: payload}
	if after, ok := ctx.Value(afterCommitKey{}).(*afterCommit); ok && !slices.Contains(after.notifications, n) {
		after.notifications = append(after.notifications, n)
	}
}

// OnCommit runs call once the transaction whose context is ctx has committed. It does nothing for any other context.
func OnCommit(ctx context.Context, call func()) {
	if after, ok := ctx.Value(afterCommitKey{}).(*afterCommit); ok {
		after.calls = append(after.calls, call)
	}
}
