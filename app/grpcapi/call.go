package grpcapi

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/app/grpcapi/waybillv1"
	"waybill/internal/tracing"
	"waybill/outbox/problem"
)

// method describes what happens to a call before its handler runs.
type method struct {
	name  protoreflect.Name
	scope caller.Scope

	// admit applies the caller's rate limit. It is nil for reads.
	admit func(callerID string) error

	maxBytes int
}

// call is a request in progress. Its handler sets Status, if it is not 200, and Intent.
type call struct {
	apicore.Outcome

	// handled is false if the request never reached its handler.
	handled bool

	// memory is reserved for the request's bytes until it is decoded and any orders are stored.
	memory *apicore.Reservation

	// elements is reserved for the decoded message until its orders are converted to JSON.
	elements elementShare

	body   bytes.Reader
	header http.Header // of the response
}

type callKey struct{}

// message is a pointer to a generated message.
type message[T any] interface {
	*T
	proto.Message
}

// handle registers the handler of a method.
func handle[Req, Res any, ReqPtr message[Req]](s *server, m method, h func(context.Context, *call, *Req) (*Res, error)) {
	service := waybillv1.File_waybill_v1_label_service_proto.Services().Get(0)
	schema := service.Methods().ByName(m.name)
	options, _ := schema.Options().(*descriptorpb.MethodOptions)
	procedure := "/" + string(service.FullName()) + "/" + string(m.name)
	unary := func(ctx context.Context, sent *payload) (res *Res, err error) {
		c, _ := ctx.Value(callKey{}).(*call)
		c.handled = true
		c.body.Reset(nil) // Connect has made a copy.
		err = apicore.Guard(func() (err error) {
			req := new(Req)
			elements, err := sent.check(ReqPtr(req), m.maxBytes)
			if err != nil {
				return err
			}
			c.elements.acquire(ctx, s.elements, elements)
			defer c.elements.release()
			if err := sent.decode(ReqPtr(req)); err != nil {
				return err
			}
			if m.maxBytes == smallRequest {
				c.memory.Release()
			}
			res, err = h(ctx, c, req)
			return err
		})
		if err != nil {
			return nil, c.fail(err)
		}
		return res, nil
	}
	methods := connect.NewServer()
	methods.Register(connect.Method{Handler: unaryHandler(unary), Spec: connect.Spec{
		Procedure: procedure, Schema: schema, IdempotencyLevel: connect.IdempotencyLevel(options.GetIdempotencyLevel()),
	}})
	s.mux.Handle(procedure, s.serve("POST "+procedure, m, mount(methods, m.maxBytes, withCodecs())))
}

// unaryHandler adapts a function to a method with one request and one response.
func unaryHandler[Req, Res any](h func(context.Context, *Req) (*Res, error)) connect.ServerFunc {
	return func(ctx context.Context, _ connect.Spec, stream connect.ServerStream) error {
		req := new(Req)
		if err := stream.Receive(req); err != nil {
			return err
		}
		res, err := h(ctx, req)
		if err != nil {
			return err
		}
		return stream.Send(res)
	}
}

// mount serves methods over HTTP. It limits a request's messages to maxBytes, both as sent and after decompression.
func mount(methods *connect.Server, maxBytes int, options ...connecthttp.Option) http.Handler {
	mux := http.NewServeMux()
	connecthttp.Mount(mux, methods, append(options, connecthttp.WithReadMaxBytes(maxBytes), connecthttp.WithCompressMinBytes(compressFrom))...)
	return mux
}

// serve admits a call, passes it to Connect, and then counts and logs it.
func (s *server) serve(route string, m method, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		growStack(0)
		c := &call{Outcome: apicore.Outcome{Route: route, RequestID: apicore.RequestID(r.Header), Status: http.StatusOK, Started: s.Now()}}
		c.header = w.Header()
		r, span := tracing.Serve(r, route)
		w.Header().Set(apicore.RequestIDHeader, c.RequestID)
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		out := &response{header: w.Header()}
		if body, err := s.admit(w, r, m, c); err != nil {
			_ = s.errors.Write(out, r, c.fail(err)) // out cannot fail.
		} else {
			r = r.WithContext(context.WithValue(r.Context(), callKey{}, c))
			c.body.Reset(body)
			r.Body = io.NopCloser(&c.body)
			if next.ServeHTTP(out, r); !c.handled {
				c.Status = max(out.status, http.StatusBadRequest) // Connect has refused the framing or a header.
			}
			c.memory.Release()
		}
		if r.Context().Err() != nil && (c.Refused == nil || c.Refused.Cause != nil) {
			c.Status = apicore.StatusClientGone
		}
		s.Record(r.Context(), c.Outcome)
		span.Status(c.Status).End()
		out.send(w)
	})
}

// growStack enlarges the goroutine's stack once, while it is shallow. HTTP/2 starts a goroutine for each call, and
// growing it step by step takes 7% of the CPU time.
//
//go:noinline
func growStack(i int) byte {
	var space [24 << 10]byte
	return space[i]
}

// frameSize is the size of the header that gRPC puts before a message.
const frameSize = 5

// admit authenticates a call and applies its limits. Only then does it read the body.
func (s *server) admit(w http.ResponseWriter, r *http.Request, m method, c *call) (body []byte, err error) {
	if c.Caller, err = s.Authorize(r, m.scope, "This method"); err != nil {
		return nil, err
	}
	if m.admit != nil {
		if err := m.admit(c.Caller.ID); err != nil {
			return nil, err
		}
	}
	body, c.memory, err = s.ReadBody(w, r, int64(m.maxBytes+frameSize), func(body []byte) int { return decodedSize(r.Header, body, m.maxBytes) })
	return body, err
}

// refuse notes an error as the call's outcome.
func (c *call) refuse(err error) *problem.Error {
	c.Refused = apicore.Refusal(err)
	c.Status = c.Refused.Document.Status
	return c.Refused
}

// fail is refuse, and returns the error to send.
func (c *call) fail(err error) error { return connectError(c.refuse(err), c.RequestID, c.header) }
