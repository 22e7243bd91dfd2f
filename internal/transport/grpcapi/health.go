package grpcapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"connectrpc.com/connect"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"waybill/internal/transport/grpcapi/waybillv1"
)

// watchInterval is how often a Watch call checks for a change.
const watchInterval = time.Second

// handleHealth registers grpc.health.v1.Health, which reports what /readyz does.
func (s *server) handleHealth(option connect.HandlerOption) {
	s.mux.Handle(healthv1.Health_Check_FullMethodName, connect.NewUnaryHandlerSimple(healthv1.Health_Check_FullMethodName, s.check, option))
	watch := connect.NewServerStreamHandlerSimple(healthv1.Health_Watch_FullMethodName, s.watch, option)
	s.mux.HandleFunc(healthv1.Health_Watch_FullMethodName, func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // If this fails, the client watches again.
		watch.ServeHTTP(w, r)
	})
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
		return nil, connect.NewError(connect.CodeNotFound, errors.New("unknown service"))
	}
	return &healthv1.HealthCheckResponse{Status: status}, nil
}

// watch sends each change of status. It ends when the process stops, so that it does not delay the shutdown.
func (s *server) watch(ctx context.Context, req *healthv1.HealthCheckRequest, stream *connect.ServerStream[healthv1.HealthCheckResponse]) error {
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
