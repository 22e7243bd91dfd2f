// Package apidocs serves the pages that explain the HTTP API: the home page, the reference and the error codes.
// The pages need no API key and load nothing from another origin.
//
// A vendored Scalar renders /docs, because Swagger UI hides field descriptions behind clicks. tasks.json groups the operations, because
// changing the tags would rename the classes of generated clients.
package apidocs

import (
	"net/http"
	"path"

	"waybill/outbox/problem"
)

const (
	referencePath = "/docs"
	assetsPath    = referencePath + "/assets/"
	consolePath   = "/console"

	// contentPolicy confines the pages to this server. Scalar adds its style sheets inline, and shows a
	// downloaded label from a blob: URL.
	contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; " +
		"frame-src blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)

// Config describes the server that the pages are part of.
type Config struct {
	// Console is true if the server also serves the console.
	Console bool
}

// Mount returns a handler that serves the pages, and passes every other request to next.
func Mount(cfg Config, next http.Handler) http.Handler {
	home := render("home.html", cfg)
	routes := map[string]http.Handler{
		"/":                   home,
		referencePath:         render("reference.html", cfg),
		referencePath + "/":   http.RedirectHandler(referencePath, http.StatusFound),
		problem.ReferencePath: render("errors.html", cfg),
	}
	for name, file := range assets() {
		routes[path.Join(assetsPath, name)] = file
	}
	if !cfg.Console {
		// The home page says how to turn the console on.
		routes[consolePath] = home.notFound()
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handler, ok := routes[r.URL.Path]
		if !ok || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Security-Policy", contentPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "no-referrer")
		handler.ServeHTTP(w, r)
	})
}
