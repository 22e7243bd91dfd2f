package cost

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// filter is a query parameter, with the values to try.
type filter struct {
	name   string
	values []string
}

// searchedOrder is an order of the sample.
const searchedOrder = "50001"

// valuesOf returns common, rare and absent values for a parameter that does not list its own.
func valuesOf(name, kind string) []string {
	old, recent := time.Now().UTC().AddDate(0, 0, -200), time.Now().UTC().AddDate(0, 0, -40)
	known := map[string][]string{
		"carrier": {"usps", "fedex", "primary"}, "shop": {"main", "outlet"}, "order_id": {searchedOrder}, "q": {searchedOrder, "nothing"},
		"actor": {"sample", "nobody"}, "currency": {"USD", "EUR"}, "kind": {"billed_voided"}, "cursor": {}, "limit": {},
		"boolean": {"true"}, "integer": {"1"}, "hidden": {}, "month": {},
		"date":      {old.Format(time.DateOnly), recent.Format(time.DateOnly), time.Now().UTC().Format(time.DateOnly)},
		"date-time": {old.Format(time.RFC3339), recent.Format(time.RFC3339)},
	}
	for _, key := range []string{name, kind} {
		if values, ok := known[key]; ok {
			return values
		}
	}
	return []string{"nothing"}
}

// narrowing names the filters that are also combined with every other one.
var narrowing = []string{"callers", "carrier", "shop"}

func filtered(route string, filters []filter) []string {
	requests := []string{route}
	for _, f := range filters {
		for _, value := range f.values {
			requests = append(requests, route+"?"+url.Values{f.name: {value}}.Encode())
			for _, other := range filters {
				for _, second := range other.values {
					if other.name != f.name && !strings.HasSuffix(route, ".csv") && slices.Contains(narrowing, other.name) {
						requests = append(requests, route+"?"+url.Values{f.name: {value}, other.name: {second}}.Encode())
					}
				}
			}
		}
	}
	return requests
}

type schema struct {
	Ref    string `json:"$ref"`
	Type   any    `json:"type"`
	Format string `json:"format"`
	Enum   []any  `json:"enum"`
}

type parameter struct {
	Ref    string `json:"$ref"`
	Name   string `json:"name"`
	In     string `json:"in"`
	Schema schema `json:"schema"`
}

type contract struct {
	Paths map[string]struct {
		Get *struct {
			Parameters []parameter `json:"parameters"`
		} `json:"get"`
	} `json:"paths"`
	Components struct {
		Parameters map[string]parameter `json:"parameters"`
		Schemas    map[string]schema    `json:"schemas"`
	} `json:"components"`
}

func (c contract) filters(parameters []parameter) (filters []filter) {
	for _, p := range parameters {
		if p.Ref != "" {
			p = c.Components.Parameters[path.Base(p.Ref)]
		}
		if p.Schema.Ref != "" {
			p.Schema = c.Components.Schemas[path.Base(p.Schema.Ref)]
		}
		f := filter{name: p.Name}
		for _, value := range p.Schema.Enum {
			f.values = append(f.values, fmt.Sprint(value))
		}
		if f.values == nil {
			f.values = valuesOf(p.Name, cmp.Or(p.Schema.Format, fmt.Sprint(p.Schema.Type)))
		}
		if p.In == "query" {
			filters = append(filters, f)
		}
	}
	return filters
}

var (
	placeholder  = regexp.MustCompile(`\{\w+\}`)
	consoleRoute = regexp.MustCompile(`\{get, "([^"]+)"`)
	link         = regexp.MustCompile(`(?:href|src)="((?:/console/|\?)[^"#]*)`)
	toolbar      = regexp.MustCompile(`(?s)<form class="toolbar".*?</form>`)
	field        = regexp.MustCompile(`(?s)<input (?:type="(\w+)" )?name="(\w+)"|<select name="(\w+)".*?</select>`)
	option       = regexp.MustCompile(`<option value="([^"]+)"|<option(?: selected)?>([^<]+)`)
)

// withIDs replaces a route's placeholders with ids from the sample.
func (in *installation) withIDs(route string) string {
	ids := testdb.Value[map[string]string](in.t, in.db, `
		SELECT json_build_object('{label_id}', label_id, '{intent_id}', intent_id, '{carrier}', carrier, '{piece_no}', '1', '{form_no}', '1',
			'{manifest_id}', (SELECT manifest_id FROM manifests WHERE idem_key = 'sample:manifest'), '{run_id}', '1',
			'{finding_id}', (SELECT min(finding_id) FROM applied_credits), '{credit_id}', (SELECT min(credit_id) FROM applied_credits),
			'{invoice_id}', (SELECT min(invoice_ids[1]) FROM applied_credits), '{month}', (SELECT to_char(min(month), 'YYYY-MM') FROM month_closes))
		FROM labels JOIN label_forms USING (label_id)`)
	return placeholder.ReplaceAllStringFunc(route, func(name string) string {
		require.Contains(in.t, ids, name)
		return ids[name]
	})
}

// apiRequests returns each GET route of the OpenAPI document with each of its filters, and the second page of each list.
func (in *installation) apiRequests() (requests []string) {
	var c contract
	require.NoError(in.t, json.Unmarshal([]byte(in.get("/v1/openapi.json").body), &c))
	for route, item := range c.Paths {
		if item.Get == nil {
			continue
		}
		route = in.withIDs(route)
		requests = append(requests, filtered(route, c.filters(item.Get.Parameters))...)
		var page struct {
			Next string `json:"next_cursor"`
		}
		if json.Unmarshal([]byte(in.get(route).body), &page) == nil && page.Next != "" {
			requests = append(requests, route+"?cursor="+url.QueryEscape(page.Next))
		}
	}
	return requests
}

// unvisited matches the console's routes that only an upload, an identity provider or a rare failure leads to.
var unvisited = regexp.MustCompile(`^/console/($|oidc/|(uploads|doubt/history|doubt/document|payments/import)/\{id\})`)

// consoleRequests follows the console's links and fills in its filters, and checks that this reaches each of its routes.
func (in *installation) consoleRequests() (requests []string) {
	sources, err := filepath.Glob("../../app/console/*.go")
	require.NoError(in.t, err)
	mux, missing, queue := http.NewServeMux(), map[string]bool{}, []string{"/console/"}
	for _, unlinked := range []string{"credits/{credit_id}", "findings/{finding_id}/parcels.csv", "runs/{run_id}/report.html", "runs/{run_id}/accruals.csv"} {
		queue = append(queue, "/console/"+in.withIDs(unlinked))
	}
	for _, source := range slices.DeleteFunc(sources, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		for _, m := range consoleRoute.FindAllStringSubmatch(readFile(in.t, source), -1) {
			route := "/console" + m[1]
			mux.Handle(route, http.NotFoundHandler())
			if !unvisited.MatchString(route) {
				missing[route] = true
			}
			if missing[route] && !strings.Contains(route, "{") {
				queue = append(queue, route)
			}
		}
	}
	require.Greater(in.t, len(missing), 30)
	const perShape = 4 // Links have the same shape if they differ only in their values.
	for shapes := map[string][]string{}; len(queue) > 0; queue = queue[1:] {
		u, err := url.Parse(queue[0])
		require.NoError(in.t, err)
		_, route := mux.Handler(&http.Request{Method: http.MethodGet, URL: u})
		shape := fmt.Sprint(route, slices.Sorted(maps.Keys(u.Query())))
		exportsAll := u.Path == "/console/orders/export.csv" && u.RawQuery == "" // That takes long, and shows nothing more.
		if exportsAll || len(shapes[shape]) == perShape || slices.Contains(shapes[shape], queue[0]) {
			continue
		}
		shapes[shape], requests = append(shapes[shape], queue[0]), append(requests, queue[0])
		delete(missing, route)
		page := in.get(queue[0]).body
		if u.RawQuery == "" {
			requests = append(requests, filtered(u.Path, pageFilters(page))...)
		}
		for _, m := range link.FindAllStringSubmatch(page, -1) {
			next, err := u.Parse(html.UnescapeString(m[1]))
			require.NoError(in.t, err)
			queue = append(queue, next.String())
		}
	}
	require.Empty(in.t, missing, "routes that no link leads to")
	return requests
}

func pageFilters(page string) (filters []filter) {
	for _, m := range field.FindAllStringSubmatch(strings.Join(toolbar.FindAllString(page, -1), ""), -1) {
		f := filter{name: m[2] + m[3]}
		for _, o := range option.FindAllStringSubmatch(m[0], -1) {
			f.values = append(f.values, html.UnescapeString(o[1]+o[2]))
		}
		if f.values == nil || f.name == "carrier" {
			f.values = valuesOf(f.name, m[1])
		}
		filters = append(filters, f)
	}
	return filters
}
