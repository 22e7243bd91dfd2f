package httpapi

import (
	_ "embed"
	"net/http"
)

const contractPath = "/v1/openapi.json"

// contractDocument is the HTTP contract as OpenAPI 3.1. It is written by hand, and the tests validate every
// response against it. Package apidocs renders it at /docs.
//
//go:embed openapi.json
var contractDocument []byte

// contract is GET /v1/openapi.json. It needs no API key, because the document is the same in every installation.
func (a *api) contract(w http.ResponseWriter, _ *request) error {
	writeBody(w, http.StatusOK, contractDocument)
	return nil
}
