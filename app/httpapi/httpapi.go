// Package httpapi implements the HTTP contract in openapi.json. A handler authenticates, reads the request,
// calls package order or the domain, and writes the response. The package calls no carrier and has no SQL.
package httpapi

import (
	"net/http"

	"waybill/app/apicore"
	"waybill/internal/service"
	"waybill/order/printing"
	"waybill/order/settlement"
	"waybill/reconcile/books"
)

// Config holds the API's dependencies. Every field is required.
type Config struct {
	*apicore.Core

	Books   books.Books
	Settler settlement.Settler
	Printer *printing.Printer
}

// NewServers returns the unstarted servers for callers and for monitoring.
func NewServers(cfg Config) (public, admin *http.Server) {
	a := newAPI(cfg)
	return a.mainServer(), service.AdminServer(cfg.Registry, a.newMux(a.healthRoutes()), cfg.Logger)
}

func newAPI(cfg Config) *api {
	return &api{
		core:        cfg.Core,
		outbox:      cfg.Outbox,
		carriers:    cfg.Carriers,
		books:       cfg.Books,
		settler:     cfg.Settler,
		printer:     cfg.Printer,
		evaluations: apicore.NewPlaces(maxEvaluations),
	}
}

// mainServer is what callers reach.
func (a *api) mainServer() *http.Server { return a.core.Server("http", a.newMux(a.routes())) }
