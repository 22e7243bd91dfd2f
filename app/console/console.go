// Package console serves the web console for operators, support, finance and admins under /console. Pages are rendered
// on the server, and every action calls the same application code as the HTTP API.
package console

import (
	"context"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/app/caller"
	"waybill/app/console/session"
	"waybill/carrier/catalog"
	"waybill/internal/connlimit"
	"waybill/internal/monitor"
	"waybill/order"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/order/wave"
	"waybill/outbox/recovery"
	"waybill/reconcile/books"
	"waybill/reconcile/ingest"
	"waybill/webhook"
)

const root = "/console"

// Config holds the console's settings and dependencies.
type Config struct {
	Settings
	// ClientSecret is the OIDC client secret. It is empty for a public client.
	ClientSecret string

	Outbox   records.Outbox
	Orders   *order.Service
	Settler  settlement.Settler
	Recovery recovery.Store
	Keys     *caller.Keys
	Carriers *catalog.Catalog
	// Waves uses the API's printer, so that the process has one limit.
	Waves    wave.Service
	Webhooks *webhook.Endpoints
	Books    books.Books
	// Entries are the configured accounts, to which uploaded invoices are assigned.
	Entries  []ingest.Entry
	KeyTTL   time.Duration
	Sessions session.Store
	// Records serves the lists. Lookups reads single orders from another pool, so that no list delays stopping a parcel.
	Records, Lookups records.Store
	Logger           *zap.Logger
	Now              func() time.Time
	// Registry gets the metrics of the periodic tasks. It may be nil.
	Registry prometheus.Registerer
}

// Console is the web console.
type Console struct {
	Config
	pages map[string]func() *template.Template
	// These limit the slow routes that run, the bodies in temporary files, and the uploaded files in use.
	slowSlots, spoolSlots, fileSlot chan struct{}
	// steps has the progress of the running previews and closes, by session token.
	steps sync.Map
}

// New returns a console. It contacts neither the database nor the identity provider.
func New(cfg Config) *Console {
	cfg.Books.PreferIDs = true
	c := &Console{
		Config: cfg, slowSlots: make(chan struct{}, slowAtOnce), spoolSlots: make(chan struct{}, spooledAtOnce), fileSlot: make(chan struct{}, 1),
	}
	c.pages = parsePages(c.templateFuncs())
	return c
}

// route is an endpoint below root and the role it requires.
type route struct {
	method, path string
	role         role
	handle       handler
	// slow routes get more time and one of the slowSlots.
	slow bool
}

const get, post = http.MethodGet, http.MethodPost

// limitConns returns the context for a route's queries. Each page is an owner, so one slow page cannot block all others.
func (rt route) limitConns(ctx context.Context) context.Context {
	switch {
	case rt.path == "/orders/{id}", rt.path == "/labels/{id}/files/{no}":
		return connlimit.With(ctx, connlimit.Short, "/orders/{id}")
	case strings.HasSuffix(rt.path, ".csv"), strings.HasPrefix(rt.path, "/exports/"):
		return connlimit.With(ctx, connlimit.Slow, connlimit.Exports)
	case rt.method == get, rt.slow, rt.path == "/waves", rt.path == "/waves/skip":
		return connlimit.With(ctx, connlimit.Slow, rt.path)
	default:
		return ctx // The outbox limits changes by caller.
	}
}

func (c *Console) routes() []route {
	return slices.Concat(c.invoiceRoutes(), c.creditRoutes(), c.uploadRoutes(), c.monthRoutes(), []route{
		{get, "/static/{file}", anyone, serveStatic, false},
		{get, "/sign-in", anyone, c.showSignIn, false},
		{post, "/sign-in", anyone, c.signInWithKey, false},
		{get, "/oidc/start", anyone, c.startOIDC, false},
		{get, "/oidc/callback", anyone, c.finishOIDC, false},
		{post, "/sign-out", signedIn, c.signOut, false},

		{get, "/{$}", signedIn, c.showOverview, false},
		{post, "/accounts/{name}", operator, c.once(c.changeAccount), false},
		{get, "/orders", signedIn, c.listOrders, false},
		{post, "/orders/search", signedIn, c.submitSearch, false},
		{get, "/orders/export.csv", operator, c.exportOrders, true},
		{post, "/orders/print", operator, c.printLabels, false},
		{get, "/orders/{id}", signedIn, c.showOrder, false},
		{post, "/orders/{id}/cancel", operator, c.once(c.cancelOrder), false},
		{post, "/labels/{id}/void", operator, c.once(c.voidLabel), false},
		{post, "/labels/{id}/hold", operator, c.once(c.holdLabel), false},
		{post, "/labels/release", operator, c.once(c.releaseLabels), false},
		{post, "/labels/confirm", operator, c.once(c.confirmLabels), false},
		{post, "/labels/pulled", operator, c.once(c.markPulled), false},
		{post, "/labels/acknowledge", operator, c.once(c.acknowledgeDepartures), false},
		{get, "/labels/{id}/files/{no}", operator, c.serveDocument, false},
		{post, "/labels/{id}/files/{no}", operator, c.serveDocument, false},

		{get, "/waves", operator, c.showQueue, false},
		{post, "/waves", operator, correctableOn(c.showQueue, c.takeWave), false},
		{post, "/waves/skip", operator, c.once(c.skipQueued), false},
		{get, "/waves/{no}", operator, c.showWave, false},
		{post, "/waves/{no}", operator, correctableOn(c.showWave, c.printWave), false},
		{post, "/waves/{no}/skip", operator, c.once(c.skipRestOfWave), false},

		{get, "/doubt", viewer, c.listDoubts, false},
		{get, "/doubt/{id}", viewer, c.showDoubt, false},
		{post, "/doubt/{id}", operator, c.showDoubt, false}, // A review leads back to its form, with the input.
		{get, "/doubt/document/{id}", operator, c.serveKeptDocument, false},
		{post, "/doubt/review", operator, c.correctable(c.reviewSettlements), false},
		{post, "/doubt/settle", operator, c.correctable(c.once(c.settle)), false},
		{get, "/doubt/history", operator, c.showHistoryForm, false},
		{post, "/doubt/history", operator, c.receiveHistory, true},
		{get, "/doubt/history/{id}", operator, c.previewHistory, true},
		{post, "/doubt/history/{id}", operator, c.once(c.settleHistory), true},

		{get, "/recovery", viewer, c.showRecovery, false},
		{post, "/recovery/repeated", operator, c.once(c.declareRepeated), false},

		{get, "/manifests", viewer, c.showEndOfDay, false},
		{post, "/manifests", operator, c.createManifest, false},
		{get, "/manifests/{id}", viewer, c.showManifest, false},
		{get, "/manifests/{id}/forms/{no}", operator, c.serveManifestForm, false},
		{post, "/manifests/{id}/cancel", operator, c.once(c.cancelManifest), false},
		{get, "/unused", viewer, c.listUnused, false},
		{post, "/unused", operator, c.once(c.voidUnused), false},

		{get, "/findings", viewer, c.listFindings, false},
		{get, "/findings/{id}", viewer, c.showFinding, false},
		{post, "/findings", finance, c.once(c.decideFindings), false},
		{post, "/findings/groups", finance, c.once(c.decideGroups), true},
		{get, "/findings/{id}/parcels.csv", finance, c.exportParcels, true},
		{get, "/files", viewer, c.listFiles, false},
		{get, "/files/{id}", viewer, c.showFile, false},
		{post, "/files/{id}", finance, c.once(c.withdrawFile), true},

		{get, "/webhooks", viewer, c.listDeliveries, false},
		{post, "/webhooks/{id}/events/{event}", redeliverer, c.once(c.redeliver), false},
		{post, "/webhooks/{id}/undelivered", redeliverer, c.once(c.redeliverAll), false},
		{get, "/webhooks/new", admin, c.privileged(c.showEndpointForm), false},
		{post, "/webhooks/new", admin, c.reveal(c.createEndpoint, c.showEndpointForm, "/webhooks", endpointRepeated), false},
		{post, "/webhooks/{id}/disable", admin, c.privileged(c.once(c.disableEndpoint)), false},
		{post, "/webhooks/{id}/enable", admin, c.privileged(c.once(c.enableEndpoint)), false},
		{post, "/webhooks/{id}/test", admin, c.privileged(correctableOn(c.listDeliveries, c.once(c.testEndpoint))), false},
		{get, "/keys", admin, c.listKeys, false},
		{get, "/keys/new", admin, c.privileged(c.showKeyForm), false},
		{post, "/keys/new", admin, c.reveal(c.createKey, c.showKeyForm, "/keys", keyRepeated), false},
		{post, "/keys/{id}/revoke", admin, c.privileged(c.once(c.revokeKey)), false},

		{get, "/audit", viewer, c.listDecisions, false},
		{get, "/help", signedIn, c.showHelp, false},
		{get, "/", signedIn, func(*request) error { return errNotFound }, false},
	})
}

// Mount returns a handler that serves the console and passes all other paths to next.
func (c *Console) Mount(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	for _, route := range c.routes() {
		mux.Handle(route.method+" "+root+route.path, c.serve(route))
	}
	protected := http.NewCrossOriginProtection().Handler(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == root || strings.HasPrefix(r.URL.Path, root+"/") {
			protected.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Sweep deletes expired sessions and uploads, and fills the search index, until ctx ends.
func (c *Console) Sweep(ctx context.Context) {
	var indexing sync.WaitGroup
	indexing.Go(func() { c.repeat(ctx, "filling the search index", c.Records.Index) })
	c.repeat(ctx, "deleting expired sessions", func(ctx context.Context) (time.Duration, error) {
		return 5 * time.Minute, c.Sessions.Sweep(ctx)
	})
	indexing.Wait()
}

// repeat runs a task, which returns the time to rest, until ctx ends.
func (c *Console) repeat(ctx context.Context, name string, task func(context.Context) (time.Duration, error)) {
	tasks := monitor.Tasks{Log: monitor.NewLog(c.Logger, name+" failed", name+" works again"), Registry: c.Registry}
	tasks.Run(ctx, name, func(ctx context.Context) (time.Duration, error) {
		turn, cancel := context.WithTimeout(connlimit.With(ctx, connlimit.Slow, "console housekeeping"), pageTimeout)
		defer cancel()
		return task(turn)
	})
}
