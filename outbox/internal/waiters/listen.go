package waiters

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/internal/platform/loop"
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
		if id, err := uuid.FromBytes(b); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// listen receives notifications on a dedicated connection and reconnects after errors.
func (h *Hub[T]) listen(ctx context.Context) {
	loop.Run(ctx, func() time.Duration {
		if err := h.listenOnce(ctx); ctx.Err() == nil {
			h.cfg.Logger.Warn("listening for intents that end; polling meanwhile", zap.Error(err))
		}
		return h.cfg.Poll
	})
}

func (h *Hub[T]) listenOnce(ctx context.Context) error {
	conn, err := pgx.ConnectConfig(ctx, h.cfg.DB.Config().ConnConfig.Copy())
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = conn.Close(ctx)
	}()
	if _, err := conn.Exec(ctx, "LISTEN "+Channel); err != nil {
		return fmt.Errorf("listening: %w", err)
	}
	h.setListening(true)
	defer h.setListening(false)
	for {
		n, err := conn.WaitForNotification(ctx)
		if err != nil {
			return fmt.Errorf("waiting for a notification: %w", err)
		}
		h.notified(ParsePayload(n.Payload))
	}
}
