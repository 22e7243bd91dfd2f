package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
)

// These tests keep the contract fit to be read at /docs. TestReferenceExamples in test/e2e sends its examples.

func TestEveryFieldIsDescribed(t *testing.T) {
	t.Parallel()
	c := theContract()
	for _, kind := range []string{"parameters", "headers"} {
		for _, item := range c.all(c.at(c.root, "components", kind)) {
			require.NotEmpty(t, item.object["description"], item.at)
		}
	}
	for _, schema := range c.all(c.at(c.root, "components", "schemas")) {
		c.requireFieldsDescribed(t, schema)
	}
	for name, operation := range c.operations() {
		require.NotEmpty(t, operation.object["summary"], name)
	}
}

// requireFieldsDescribed accepts a field that is a reference, because every named schema has a description.
func (c *contract) requireFieldsDescribed(t *testing.T, schema place) {
	t.Helper()
	fields, _ := schema.object["properties"].(map[string]any)
	for name, value := range fields {
		field := place{schema.at + "/properties/" + name, value.(map[string]any)}
		require.True(t, field.object["description"] != nil || field.object["$ref"] != nil, "%s has no description", field.at)
		c.requireFieldsDescribed(t, field)
	}
	if items, ok := schema.object["items"].(map[string]any); ok {
		c.requireFieldsDescribed(t, place{schema.at + "/items", items})
	}
}

// printableTypes are the media types of labels and forms. They come from the carrier, and most cannot be shown as text.
var printableTypes = []string{"application/pdf", "image/png", "application/zpl", "text/plain", "application/octet-stream"}

func TestEveryOperationHasExamples(t *testing.T) {
	t.Parallel()
	c := theContract()
	for _, operation := range c.operations() {
		for i := range operation.object["parameters"].([]any) {
			parameter := c.parameter(operation, i)
			if examples := c.validExamples(t, parameter); parameter.object["required"] == true {
				require.NotEmpty(t, examples, "%s has no example", parameter.at)
			}
		}
		c.requireContentHasExamples(t, c.at(operation, "requestBody"))
		for _, response := range c.all(c.at(operation, "responses")) {
			c.requireContentHasExamples(t, response)
		}
	}
	c.requireContentHasExamples(t, c.at(c.root, "webhooks", "event", "post", "requestBody"))
}

func (c *contract) requireContentHasExamples(t *testing.T, body place) {
	t.Helper()
	for mediaType, content := range c.all(c.at(body, "content")) {
		if !slices.Contains(printableTypes, mediaType) {
			require.NotEmpty(t, c.validExamples(t, content), "%s has no example", content.at)
		}
	}
}

// validExamples returns the examples of a parameter or a media type, and checks them against its schema.
func (c *contract) validExamples(t *testing.T, p place) []any {
	t.Helper()
	var examples []any
	if example, ok := p.object["example"]; ok {
		examples = append(examples, example)
	}
	for _, named := range c.all(c.at(p, "examples")) {
		examples = append(examples, named.object["value"])
	}
	if schema := c.at(p, "schema"); schema.object != nil {
		for _, example := range examples {
			require.NoError(t, c.schema(schema).Validate(example), p.at)
		}
	}
	return examples
}

func TestUnknownRoutesPointToTheReference(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, path := range []string{"/v1", "/v1/", "/v1/shipments"} {
		got := b.get(t, path, without("Authorization"))
		document := got.requireProblem(t, problem.NotFound)
		require.True(t, strings.HasSuffix(document.Detail, " /docs."), document.Detail)
		require.Equal(t, "/docs/errors#not_found", document.DocURL)
		require.Equal(t, fmt.Sprintf(`<%s>; rel="help"`, document.DocURL), got.header.Get("Link"))
	}
}
