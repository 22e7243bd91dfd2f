// Package otlp exports spans as configured by the standard OTEL_* environment variables.
package otlp

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.uber.org/zap"

	"waybill/internal/settingsfile"
	"waybill/internal/tracing"
)

// flushTimeout bounds the time that an unreachable collector adds to shutdown.
const flushTimeout = 3 * time.Second

// Start enables tracing if an OTLP endpoint or exporter is configured. The returned function flushes
// the remaining spans. A wrong setting is logged and leaves tracing off: it must not stop purchases.
func Start(ctx context.Context, name string, getenv func(string) string, logger *zap.Logger) (stop func()) {
	ctx = context.WithoutCancel(ctx)
	exporter, err := newExporter(ctx, getenv)
	if err != nil {
		logger.Error("tracing is off", zap.Error(err))
	}
	if err != nil || exporter == nil {
		return func() {}
	}
	warn := func(err error) {
		if err != nil {
			logger.Warn("exporting spans", zap.Error(err))
		}
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(warn))
	identity, err := resource.New(ctx, resource.WithAttributes(attribute.String("service.name", name)), resource.WithFromEnv())
	warn(err)
	provider := trace.NewTracerProvider(trace.WithBatcher(exporter), trace.WithResource(identity))
	tracing.Enable(provider)
	return func() {
		ctx, cancel := context.WithTimeout(ctx, flushTimeout)
		defer cancel()
		warn(provider.Shutdown(ctx))
	}
}

func newExporter(ctx context.Context, getenv func(string) string) (trace.SpanExporter, error) {
	setting := func(name string) string {
		return cmp.Or(getenv("OTEL_EXPORTER_OTLP_TRACES_"+name), getenv("OTEL_EXPORTER_OTLP_"+name))
	}
	switch kind := getenv("OTEL_TRACES_EXPORTER"); {
	case strings.EqualFold(getenv("OTEL_SDK_DISABLED"), "true"), kind == "none", kind == "" && setting("ENDPOINT") == "":
		return nil, nil
	case kind != "" && kind != "otlp":
		return nil, fmt.Errorf("OTEL_TRACES_EXPORTER is %q; use otlp or none", kind)
	}
	for _, file := range []string{"CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"} {
		if err := settingsfile.CheckEnv(getenv, "OTEL_EXPORTER_OTLP_"+file, "OTEL_EXPORTER_OTLP_TRACES_"+file); err != nil {
			return nil, err
		}
	}
	switch protocol := setting("PROTOCOL"); protocol {
	case "", "http/protobuf":
		return otlptracehttp.New(ctx)
	case "grpc":
		return otlptracegrpc.New(ctx)
	default:
		return nil, fmt.Errorf("OTEL_EXPORTER_OTLP_PROTOCOL is %q; use http/protobuf or grpc", protocol)
	}
}
