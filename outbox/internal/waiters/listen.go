package waiters

import (
	"context"
	"encoding/base64"
	"strings"
	"time"
	"uuid"

	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/notify"
)

// Channel is the Postgres notification channel for ended intents.
const Channel = "waybill_ended"

// IDsPerPayload keeps a payload, at 23 bytes per id, under the limit of 8,000 bytes.
const IDsPerPayload = 300

// Payload encodes intent ids for a notification.
func Payload(ids []uuid.UUID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = base64.RawURLEncoding.EncodeToString(id[:])
	}
	return strings.Join(names, ",")
}

// ParsePayload decodes a notification and ignores anything that is not an id.
func ParsePayload(payload string) []uuid.UUID {
	var ids []uuid.UUID
	for name := range strings.SplitSeq(payload, ",") {
		b, err := base64.RawURLEncoding.DecodeString(name)
		if err != nil {
			continue
		}
		if len(b) == len(uuid.UUID{}) {
			ids = append(ids, uuid.UUID(b))
		}
	}
	return ids
}

// listen receives notifications on a dedicated connection and reconnects after errors.
func (h *Hub[T]) listen(ctx context.Context) {
	log := monitor.NewLog(h.cfg.Logger, "listening for intents that end; polling meanwhile", "notifications of finished intents work again")
	loop.Run(ctx, func() time.Duration {
		if err := h.listenOnce(ctx, func() { log.Report(nil) }); ctx.Err() == nil {
			log.Report(err)
		}
		return h.cfg.Poll
	})
}

func (h *Hub[T]) listenOnce(ctx context.Context, connected func()) error {
	return notify.Listen(ctx, h.cfg.DB, Channel, func(listening bool) {
		if h.setListening(listening); listening {
			connected()
		}
	}, func(payload string) { h.notified(ParsePayload(payload)) })
}
