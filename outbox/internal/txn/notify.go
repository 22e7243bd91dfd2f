package txn

import (
	"context"
	"slices"

	"waybill/internal/platform/notify"
)

// notificationsKey is the context key of the notifications that a transaction has asked for.
type notificationsKey struct{}

// Notify sends a notification once the transaction whose context is ctx has committed. It does nothing for any other
// context. Receivers then learn of the change by polling.
func Notify(ctx context.Context, channel, payload string) {
	n := notify.Notification{Channel: channel, Payload: payload}
	if asked, ok := ctx.Value(notificationsKey{}).(*[]notify.Notification); ok && !slices.Contains(*asked, n) {
		*asked = append(*asked, n)
	}
}
