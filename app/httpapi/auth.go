package httpapi

import (
	"net/http"

	"waybill/app/caller"
)

// allow lets a handler run for callers with the scope. Scopes imply nothing: a key that may buy may
// not read unless it says so. What needs the scope begins the sentence that refuses the others.
func (a *api) allow(scope caller.Scope, what string, h handler) handler {
	return func(w http.ResponseWriter, r *request) error {
		var err error
		if r.caller, err = a.core.Authorize(r.Request, scope, what); err != nil {
			return err
		}
		return h(w, r)
	}
}

// limited counts a request against its caller's rate limit before the handler runs.
func (a *api) limited(h handler) handler {
	return func(w http.ResponseWriter, r *request) error {
		if err := a.core.Limits.Take(r.caller.ID); err != nil {
			return err
		}
		return h(w, r)
	}
}
