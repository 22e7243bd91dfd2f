// Package tracing creates the OpenTelemetry spans of a purchase. Until [Enable] is called, and for
// requests that are not sampled, it does almost nothing. Attributes must hold no personal data.
package tracing

import (
	"context"
	"net/http"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"go.uber.org/zap"
)

// tracer is process-wide, like OpenTelemetry's own provider.
var tracer atomic.Pointer[trace.Tracer]

// Enable starts recording spans with the provider.
func Enable(provider trace.TracerProvider) { tracer.Store(new(provider.Tracer("waybill"))) }

// Span is an operation in a trace. The zero value records nothing.
type Span struct{ span trace.Span }

// End finishes the span with attributes, given as pairs of key and value.
func (s Span) End(pairs ...string) {
	if s.span == nil {
		return
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		s.span.SetAttributes(attribute.String(pairs[i], pairs[i+1]))
	}
	s.span.End()
}

// Failed sets the span's status if failed is true. Error texts are left out: they may quote an address.
func (s Span) Failed(failed bool) Span {
	if failed && s.span != nil {
		s.span.SetStatus(codes.Error, "")
	}
	return s
}

// Status records an HTTP response status.
func (s Span) Status(code int) Span {
	if s.span != nil {
		s.span.SetAttributes(attribute.Int("http.response.status_code", code))
	}
	return s.Failed(code >= http.StatusInternalServerError)
}

// Serve starts the span of an incoming request, continuing the caller's trace if there is one.
func Serve(r *http.Request, route string) (*http.Request, Span) {
	t := tracer.Load()
	if t == nil {
		return r, Span{}
	}
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	ctx, span := (*t).Start(ctx, route, trace.WithSpanKind(trace.SpanKindServer))
	return r.WithContext(ctx), Span{span}
}

// Start starts a child span if ctx belongs to a sampled trace.
func Start(ctx context.Context, name string) (context.Context, Span) {
	return start(ctx, name, trace.SpanKindInternal)
}

// Call is Start for a request to another service.
func Call(ctx context.Context, name string) (context.Context, Span) {
	return start(ctx, name, trace.SpanKindClient)
}

func start(ctx context.Context, name string, kind trace.SpanKind) (context.Context, Span) {
	t := tracer.Load()
	if t == nil || !trace.SpanContextFromContext(ctx).IsSampled() {
		return ctx, Span{}
	}
	ctx, span := (*t).Start(ctx, name, trace.WithSpanKind(kind))
	return ctx, Span{span}
}

// Header is the name of the W3C trace context header.
const Header = "traceparent"

// Parent returns the traceparent of a sampled context, or "".
func Parent(ctx context.Context) string {
	if !trace.SpanContextFromContext(ctx).IsSampled() {
		return ""
	}
	fields := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, fields)
	return fields[Header]
}

// Resume returns a context that continues the trace of a stored [Parent].
func Resume(ctx context.Context, parent string) context.Context {
	if parent == "" {
		return ctx
	}
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{Header: parent})
}

// Field returns the log field trace_id, or an empty field outside a trace.
func Field(ctx context.Context) zap.Field {
	if sc := trace.SpanContextFromContext(ctx); sc.HasTraceID() {
		return zap.Stringer("trace_id", sc.TraceID())
	}
	return zap.Skip()
}
