package apidocs

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"waybill/outbox/problem"
)

//go:embed templates
var templates embed.FS

// render executes a page's template. No page depends on the request, so each is rendered once.
func render(name string, cfg Config) file {
	page := must(template.New("layout.html").
		Funcs(template.FuncMap{"errorCodes": errorCodes, "spans": spans}).
		ParseFS(templates, "templates/layout.html", "templates/"+name))
	var body bytes.Buffer
	if err := page.Execute(&body, cfg); err != nil {
		panic(fmt.Sprintf("apidocs: rendering %s: %v", name, err))
	}
	return newFile(name, body.Bytes())
}

// errorCode is one section of the error page.
type errorCode struct {
	problem.Document
	problem.Explanation
}

// errorCodes returns every code, sorted by status and name.
func errorCodes() []errorCode {
	var codes []errorCode
	for _, code := range problem.Codes() {
		codes = append(codes, errorCode{problem.New(code, ""), problem.Explain(code)})
	}
	slices.SortFunc(codes, func(a, b errorCode) int {
		return cmp.Or(cmp.Compare(a.Status, b.Status), cmp.Compare(a.Code, b.Code))
	})
	return codes
}

// span is a run of prose or of code.
type span struct {
	Text   string
	IsCode bool
}

// spans splits text at its backticks.
func spans(text string) []span {
	var all []span
	for i, part := range strings.Split(text, "`") {
		all = append(all, span{Text: part, IsCode: i%2 == 1})
	}
	return all
}
