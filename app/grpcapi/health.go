package grpcapi

import (
	"context"
	"net/http"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/grpcreflect/v2"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"waybill/app/grpcapi/waybillv1"
)

// watchInterval is how often a Watch call checks for a change.
const watchInterval = time.Second

// handlePublic registers reflection and grpc.health.v1.Health, which reports what /readyz does. Like /readyz and
// /v1/openapi.json, they need no API key. Their requests have no lists, so the size limit bounds them.
func (s *server) handlePublic() {
	methods := connect.NewServer()
	methods.Register(
		connect.Method{Spec: connect.Spec{Procedure: healthv1.Health_Check_FullMethodName}, Handler: unaryHandler(s.check)},
		connect.Method{Spec: connect.Spec{Procedure: healthv1.Health_Watch_FullMethodName, StreamType: connect.StreamTypeServer}, Handler: s.watch},
	)
	grpcreflect.Register(methods, grpcreflect.WithNamer(grpcreflect.NamerFunc(func() []string {
		return []string{waybillv1.LabelService_ServiceDesc.ServiceName, healthv1.Health_ServiceDesc.ServiceName}
	})))
	public := mount(methods, smallRequest)
	for spec := range methods.Specs() {
		s.mux.HandleFunc(spec.Procedure, func(w http.ResponseWriter, r *http.Request) {
			if spec.Procedure == healthv1.Health_Watch_FullMethodName {
				_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // If this fails, the client watches again.
			}
			public.ServeHTTP(w, r)
		})
	}
}

func (s *server) health(ctx context.Context, service string) healthv1.HealthCheckResponse_ServingStatus {
	switch {
	case service != "" && service != waybillv1.LabelService_ServiceDesc.ServiceName:
		return healthv1.HealthCheckResponse_SERVICE_UNKNOWN
	case s.Stopping.Err() != nil || s.Ready.Err(ctx) != nil:
		return healthv1.HealthCheckResponse_NOT_SERVING
	default:
		return healthv1.HealthCheckResponse_SERVING
	}
}

func (s *server) check(ctx context.Context, req *healthv1.HealthCheckRequest) (*healthv1.HealthCheckResponse, error) {
	status := s.health(ctx, req.GetService())
	if status == healthv1.HealthCheckResponse_SERVICE_UNKNOWN {
		return nil, connect.NewError(connect.CodeNotFound, "unknown service")
	}
	return &healthv1.HealthCheckResponse{Status: status}, nil
}

// watch sends each change of status. It ends when the process stops, so that it does not delay the shutdown.
func (s *server) watch(ctx context.Context, _ connect.Spec, stream connect.ServerStream) error {
	req := new(healthv1.HealthCheckRequest)
	if err := stream.Receive(req); err != nil {
		return err
	}
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	for last := healthv1.HealthCheckResponse_UNKNOWN; ; {
		stopping := s.Stopping.Err() != nil
		if status := s.health(ctx, req.GetService()); status != last {
			if err := stream.Send(&healthv1.HealthCheckResponse{Status: status}); err != nil {
				return err
			}
			last = status
		}
		if stopping {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.Stopping.Done():
		case <-ticker.C:
		}
	}
}
