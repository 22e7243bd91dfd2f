// Package audit writes the audit log. The code that makes a change records it, in the same transaction.
// A transport or command only says who is acting, with [WithActor].
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
)

// Action is "topic.verb". Its topic determines the kind of an entry's subject.
type Action string

// The actions. Their values are stored.
const (
	Void        Action = "intent.void"       // The subject is the intent's id.
	Cancel      Action = "intent.cancel"     // The subject is the intent's id.
	Hold        Action = "intent.hold"       // The subject is the intent's id.
	Release     Action = "intent.release"    // The subject is the intent's id.
	Confirm     Action = "intent.confirm"    // The subject is the intent's id.
	Pull        Action = "intent.pull"       // The subject is the intent's id.
	Departure   Action = "intent.departure"  // The subject is the intent's id.
	Import      Action = "invoice.import"    // The subject is the file's name.
	Withdraw    Action = "invoice.withdraw"  // The subject is the file's name.
	Restore     Action = "invoice.restore"   // The subject is the file's name.
	Allocate    Action = "invoice.allocate"  // The subject is the number of the credit's invoice.
	Pay         Action = "payment.record"    // The subject is the invoice's number.
	Reverse     Action = "payment.reverse"   // The subject is the invoice's number.
	CloseMonth  Action = "month.close"       // The subject is the month, as YYYY-MM.
	ReopenMonth Action = "month.reopen"      // The subject is the month, as YYYY-MM.
	Redeliver   Action = "webhook.redeliver" // The subject is the endpoint's id.
	EndSessions Action = "session.end"       // The subject is the person's name.

	CreateKey Action = "key.create" // The subject is the API key's id.
	RevokeKey Action = "key.revoke" // The subject is the API key's id.

	CreateEndpoint  Action = "webhook.create"  // The subject is the endpoint's id.
	DisableEndpoint Action = "webhook.disable" // The subject is the endpoint's id.
	EnableEndpoint  Action = "webhook.enable"  // The subject is the endpoint's id.
	RotateSecret    Action = "webhook.rotate"  // The subject is the endpoint's id.

	TakeOverArchive Action = "archive.take_over" // The subject is the archive's location.

	EraseArchivedMessages Action = "archive.erase_messages" // The subject is the file that was replaced.
	DismissRecovery       Action = "recovery.dismiss"       // The subject is "database".
	DeclareRepeated       Action = "recovery.repeated"      // The subject is "database".

	CreateManifest Action = "manifest.create" // The subject is the manifest's id.
	CancelManifest Action = "manifest.cancel" // The subject is the manifest's id.

	CreateWave Action = "wave.create"  // The subject is the wave's number.
	Reprint    Action = "print.repeat" // The subject is the number of labels.
	SkipPrint  Action = "print.skip"   // The subject describes the labels.

	PauseAccount  Action = "account.pause"  // The subject is the account's id.
	ResumeAccount Action = "account.resume" // The subject is the account's id.
	RenameAccount Action = "account.rename" // The subject is the account's id.
	ChangeAccount Action = "account.change" // The subject is the account's id.
	EraseOrder    Action = "order.erase"    // The subject is the shop and the order's id.
	StopOrder     Action = "order.stop"     // The subject is the shop and the order's id.
	ResumeOrder   Action = "order.resume"   // The subject is the shop and the order's id.
	ExportOrders  Action = "order.export"   // The subject is the number of orders.
)

// Insert begins a statement that adds entries. It is for code that cannot call [Record], because it writes the
// entries in a batch or as part of another statement, or because it is given the actor as an argument.
const Insert = `INSERT INTO audit_log (actor, action, subject, reason) `

type (
	actorKey    struct{}
	reasonKey   struct{}
	operatorKey struct{}
)

// WithActor attributes the changes made under the returned context to actor. A blank actor is ignored.
func WithActor(ctx context.Context, actor string) context.Context {
	return with(ctx, actorKey{}, actor)
}

// WithDefaultActor is [WithActor] for a context that has no actor yet.
func WithDefaultActor(ctx context.Context, actor string) context.Context {
	return WithActor(ctx, cmp.Or(get(ctx, actorKey{}), actor))
}

// AsOperator says that the actor is an operator, and not the caller whose order is changed.
func AsOperator(ctx context.Context) context.Context {
	return context.WithValue(ctx, operatorKey{}, true)
}

// ByOperator reports whether a context comes from [AsOperator].
func ByOperator(ctx context.Context) bool { return ctx.Value(operatorKey{}) != nil }

// KeyActor names the holder of an API key.
func KeyActor(callerID, keyID string) string { return callerID + "/key:" + keyID }

// ErrNoActor refuses a change that does not say who makes it.
var ErrNoActor = errors.New("actor must name who makes the change")

// MaxReason is the length in bytes at which a reason is cut when it is stored.
const MaxReason = 300

// ErrReason is the refusal of [CheckReason].
var ErrReason = errors.New("give a reason")

// CheckReason refuses a reason that is missing, or that would not be stored whole.
func CheckReason(why string) error {
	switch {
	case strings.TrimSpace(why) == "":
		return ErrReason
	case len(why) > MaxReason:
		excess := utf8.RuneCountInString(why) - utf8.RuneCountInString(strings.ToValidUTF8(why[:MaxReason], ""))
		return fmt.Errorf("%w that is at least %s shorter", ErrReason, Count(int64(excess), "character"))
	}
	return nil
}

// WithReason adds the actor's reason to the changes made under the returned context.
func WithReason(ctx context.Context, reason string) context.Context {
	return with(ctx, reasonKey{}, reason)
}

func with(ctx context.Context, key any, text string) context.Context {
	if text = strings.TrimSpace(carrier.Sanitise(text)); text == "" {
		return ctx
	}
	return context.WithValue(ctx, key, text)
}

func get(ctx context.Context, key any) string {
	text, _ := ctx.Value(key).(string)
	return text
}

// Record adds an entry in the transaction that makes the change. Call it only if something changed. The
// optional detail is stored after the context's reason. Without an actor in the context, the entry names the
// database role.
func Record(ctx context.Context, tx pgx.Tx, action Action, subject, detail string) error {
	reason, detail := get(ctx, reasonKey{}), carrier.Sanitise(detail)
	if reason != "" && detail != "" {
		reason += " (" + detail + ")"
	}
	_, err := tx.Exec(ctx, Insert+`VALUES (coalesce(nullif($1, ''), 'postgres:' || current_user), $2, $3, $4)`,
		get(ctx, actorKey{}), string(action), carrier.Sanitise(subject), cmp.Or(reason, detail))
	if err != nil {
		return fmt.Errorf("writing the audit log: %w", err)
	}
	return nil
}

// Count formats a number of things for an entry's detail, such as "1 line" or "2 lines".
func Count(n int64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
