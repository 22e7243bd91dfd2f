package apicore

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"
	"uuid"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"waybill/app/caller"
	"waybill/internal/tracing"
	"waybill/outbox/problem"
)

// RequestIDHeader carries the id under which a request is logged.
const RequestIDHeader = "X-Request-Id"

// StatusClientGone is logged and counted for a request whose client left before the response.
const StatusClientGone = 499

// Outcome describes a finished request.
type Outcome struct {
	Route, RequestID string

	// Caller and Intent are zero if they are unknown.
	Caller caller.Caller
	Intent uuid.UUID

	// Status is the HTTP status, or its equivalent. Refused is nil unless the request failed.
	Status  int
	Refused *problem.Error

	Started time.Time
}

// Record counts a request and writes its log line, which has no personal data and no key.
func (c *Core) Record(ctx context.Context, o Outcome) {
	c.Metrics.Requests.WithLabelValues(strconv.Itoa(o.Status), o.Route).Inc()
	entry := c.entry(o.Status, o.Refused)
	if entry == nil {
		return
	}
	fields := []zap.Field{
		zap.String("request_id", o.RequestID),
		tracing.Field(ctx),
		zap.String("route", o.Route),
		zap.Int("status", o.Status),
		zap.Duration("duration", c.Now().Sub(o.Started)),
	}
	if o.Caller.ID != "" {
		fields = append(fields, zap.String("caller_id", o.Caller.ID), zap.String("key_id", o.Caller.KeyID))
	}
	if o.Intent != uuid.Nil() {
		fields = append(fields, zap.Stringer("intent_id", o.Intent))
	}
	if o.Refused != nil {
		fields = append(fields, zap.String("code", string(o.Refused.Document.Code)))
		if o.Refused.Cause != nil {
			fields = append(fields, zap.Error(o.Refused.Cause))
		}
	}
	entry.Write(fields...)
}

// entry returns the log line to write, or nil if it is sampled out.
func (c *Core) entry(status int, refused *problem.Error) *zapcore.CheckedEntry {
	switch {
	case refused != nil && (refused.Document.Code == problem.Overloaded || refused.Document.Code == problem.RateLimited):
		return c.refusals.Check(zap.InfoLevel, "request")
	case refused != nil && status >= http.StatusInternalServerError:
		return c.Logger.Check(zap.ErrorLevel, "request")
	default:
		return c.Logger.Check(zap.InfoLevel, "request")
	}
}

// Of the refusals for lack of capacity, the first RefusalsLogged in each second are logged, and then one in
// RefusalLoggedEach. Logging them all would cost more than refusing them.
const (
	RefusalsLogged    = 50
	RefusalLoggedEach = 1000
)

func newRefusalLogger(logger *zap.Logger) *zap.Logger {
	return logger.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(core, time.Second, RefusalsLogged, RefusalLoggedEach)
	}))
}

// RequestID takes the client's id if it can stand in a log, else makes one.
func RequestID(h http.Header) string {
	if id := h.Get(RequestIDHeader); validRequestID(id) {
		return id
	}
	return uuid.NewV7().String()
}

func validRequestID(id string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return id != "" && len(id) <= 64 && strings.Trim(id, allowed) == ""
}
