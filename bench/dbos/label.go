package main

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
	"github.com/jackc/pgx/v5/pgxpool"
)

// respondWithLabel waits for a workflow, and responds with the path of its label's document.
func respondWithLabel(w http.ResponseWriter, workflow dbos.WorkflowHandle[string]) {
	id, err := workflow.GetResult()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusCreated)
	fmt.Fprintf(w, `{"label_id":%q,"document":"/v1/labels/%[1]s/document"}`, id) //nolint:gosec // G705: the response is JSON.
}

// documents serves the stored document of a label.
func documents(pool *pgxpool.Pool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var pdf []byte
		if err := pool.QueryRow(r.Context(), `SELECT document FROM dbos_labels WHERE label_id = $1`, r.PathValue("id")).Scan(&pdf); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/pdf")
		w.Header().Set("Content-Length", strconv.Itoa(len(pdf)))
		_, _ = w.Write(pdf) // The client reports a short download.
	}
}
