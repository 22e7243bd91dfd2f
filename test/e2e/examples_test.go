package e2e

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// examples are the example requests of the OpenAPI file.
type examples struct {
	*stack

	contract gjson.Result

	// requests are by operation id, followed by "/" and the example's name if the operation has several.
	requests map[string]exampleRequest
	sent     map[string]bool

	// actual replaces the ids and dates in the examples with those that the server has given.
	actual map[string]string
}

type exampleRequest struct {
	method, url, body string
	header            []string

	// path has the example of each path parameter, by name.
	path map[string]string
}

func readExamples(s *stack, api string) *examples {
	e := &examples{stack: s, requests: map[string]exampleRequest{}, sent: map[string]bool{}, actual: map[string]string{}}
	e.contract = gjson.Parse(e.exchange(exampleRequest{method: http.MethodGet, url: api + "/v1/openapi.json"}))
	for path, item := range e.contract.Get("paths").Map() {
		for method, operation := range item.Map() {
			id, content := operation.Get("operationId").String(), operation.Get("requestBody.content.application/json")
			if !content.Get("examples").Exists() {
				e.requests[id] = e.build(method, api+path, operation, "example", content)
			}
			for name := range content.Get("examples").Map() {
				e.requests[id+"/"+name] = e.build(method, api+path, operation, "examples."+name+".value", content)
			}
		}
	}
	return e
}

// build makes a request from the example at a gjson path. A parameter without that example uses its only one.
func (e *examples) build(method, target string, operation gjson.Result, example string, content gjson.Result) exampleRequest {
	r := exampleRequest{method: strings.ToUpper(method), url: target, body: content.Get(example).Raw, path: map[string]string{}}
	query := url.Values{}
	for _, ref := range operation.Get("parameters.#.$ref").Array() {
		parameter := e.contract.Get(strings.ReplaceAll(strings.TrimPrefix(ref.String(), "#/"), "/", "."))
		name, value := parameter.Get("name").String(), parameter.Get(example)
		if !value.Exists() {
			value = parameter.Get("example")
		}
		switch in := parameter.Get("in").String(); {
		case !value.Exists():
		case in == "path":
			r.path[name] = value.String()
		case in == "query":
			query.Set(name, value.String())
		default:
			r.header = append(r.header, name, value.String())
		}
	}
	if len(query) > 0 {
		r.url += "?" + query.Encode()
	}
	return r
}

// use makes later requests send an id from a response wherever they have the example of a parameter.
func (e *examples) use(parameter string, id gjson.Result) {
	e.t.Helper()
	require.NotEmpty(e.t, id.String(), parameter)
	e.actual[e.contract.Get("components.parameters."+parameter+".example").String()] = id.String()
}

func (e *examples) sendAll(names ...string) {
	e.t.Helper()
	for _, name := range names {
		e.send(name)
	}
}

func (e *examples) send(name string) gjson.Result {
	e.t.Helper()
	require.Contains(e.t, e.requests, name)
	e.sent[name] = true
	return gjson.Parse(e.exchange(e.requests[name]))
}

// exchange sends a request, which must succeed, and returns the response's body.
func (e *examples) exchange(r exampleRequest) string {
	e.t.Helper()
	for name, value := range r.path {
		r.url = strings.Replace(r.url, "{"+name+"}", cmp.Or(e.actual[value], value), 1)
	}
	for example, actual := range e.actual {
		r.body = strings.ReplaceAll(r.body, `"`+example+`"`, `"`+actual+`"`)
	}
	got, err := e.do(e.t.Context(), r.method, r.url, r.body, slices.Concat(r.header, []string{"Content-Type", "application/json"})...)
	require.NoError(e.t, err)
	require.Less(e.t, got.status, http.StatusMultipleChoices, "%s %s: %s", r.method, r.url, got.body)
	return string(got.body)
}
