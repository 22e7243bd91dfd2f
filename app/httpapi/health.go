package httpapi

import (
	"fmt"
	"net/http"

	"waybill/outbox/problem"
)

type healthBody struct {
	Status string `json:"status"`
}

// healthRoutes are open to everybody, on both listeners.
func (a *api) healthRoutes() []route {
	return []route{
		{method: http.MethodGet, path: "/healthz", handler: a.healthz},
		{method: http.MethodGet, path: "/readyz", handler: a.readyz},
	}
}

// healthz says that the process is alive; it asks nobody else.
func (a *api) healthz(w http.ResponseWriter, _ *request) error {
	return writeJSON(w, http.StatusOK, healthBody{Status: "alive"})
}

// readyz says whether this process can serve: the database can commit orders, and the
// process is not about to stop.
func (a *api) readyz(w http.ResponseWriter, r *request) error {
	if a.core.Ready.Stopping() {
		return problem.Refuse(problem.Unavailable, "The service is stopping.")
	}
	if err := a.core.Ready.Err(r.Context()); err != nil {
		return problem.Refuse(problem.Unavailable, "The database cannot commit orders.").Because(fmt.Errorf("checking readiness: %w", err))
	}
	return writeJSON(w, http.StatusOK, healthBody{Status: "ready"})
}
