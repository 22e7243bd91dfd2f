// Package grpcapi serves waybill.v1.LabelService over gRPC, gRPC-Web and Connect. It converts an order to the
// JSON of the HTTP API, so that package order validates and fingerprints both alike. It has no business rules.
//
// gRPC has its own listener, so that the HTTP API and the console stay on HTTP/1.1. An order that has ended is never UNAVAILABLE, because
// clients would retry it in vain. Storing an order outlasts its call, so that a short deadline still makes progress.
package grpcapi

import (
	"net/http"

	"connectrpc.com/connect/v2/connecthttp"
	"golang.org/x/sync/semaphore"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/order"
)

const (
	// envelopeSize allows for the key and the framing around an order.
	envelopeSize = 1 << 10

	// smallRequest limits the requests that have no order.
	smallRequest = 4 << 10

	// maxStreams limits the calls in flight on one connection. A gRPC client sends all of its calls on one, and
	// most of them wait for a label.
	maxStreams = 4096
)

type server struct {
	*apicore.Core

	elements *semaphore.Weighted
	mux      *http.ServeMux
	errors   *connecthttp.ErrorWriter
}

// NewServer returns an unstarted server for HTTP/2, with or without TLS, and for HTTP/1.1.
func NewServer(core *apicore.Core) *http.Server {
	s := &server{Core: core, elements: semaphore.NewWeighted(decodedElements), mux: http.NewServeMux(), errors: connecthttp.NewErrorWriter()}
	limit := core.Limits.Take
	handle(s, method{"CreateLabel", caller.LabelsWrite, core.AdmitOrder, order.MaxBody + envelopeSize}, s.createLabel)
	handle(s, method{"BatchCreateLabels", caller.LabelsWrite, core.AdmitOrder, order.MaxBatchBody}, s.batchCreateLabels)
	handle(s, method{"GetIntent", caller.LabelsRead, nil, smallRequest}, s.getIntent)
	handle(s, method{"GetOrder", caller.LabelsRead, nil, smallRequest}, s.getOrder)
	handle(s, method{"CancelIntent", caller.LabelsWrite, limit, smallRequest}, s.cancelIntent)
	handle(s, method{"GetLabel", caller.LabelsRead, nil, smallRequest}, s.getLabel)
	handle(s, method{"GetDocument", caller.LabelsRead, nil, smallRequest}, s.getDocument)
	handle(s, method{"VoidLabel", caller.LabelsWrite, limit, smallRequest}, s.voidLabel)
	s.handlePublic()

	server := core.Server("grpc", s.mux)
	server.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: maxStreams}
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetHTTP2(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	return server
}
