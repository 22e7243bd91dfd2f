// Package yamlconf decodes configuration files strictly, and reads each scalar according to the
// type of its field. A string keeps the characters as typed (02134 stays "02134"), and an integer
// is decimal (030 is 30) and must be whole. A duration may have days, as in 90d.
package yamlconf

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"waybill/internal/duration"
)

// ErrEmpty is returned for a file without a document.
var ErrEmpty = errors.New("the file is empty")

// Refused is the type of a field that is read only so that its owner can refuse it with advice. Errors never
// suggest such a field.
type Refused any

// Decode reads one YAML document into the pointer v. It accepts UTF-8, and UTF-16 with a byte order
// mark. Unknown and duplicate fields are errors. A number decoded into an interface becomes a string.
// An error in the content is one or more [*Mistake] values. They do not quote the source, which may contain a secret.
func Decode(content []byte, v any) error {
	body, err := parse(content)
	if err != nil {
		return err
	}
	r := retyper{anchors: map[string]ast.Node{}}
	body = r.retype(body, reflect.TypeOf(v))
	if r.err != nil {
		return r.err
	}
	if err := yaml.NodeToValue(body, v, yaml.Strict()); err != nil {
		return explain(body, reflect.TypeOf(v), err)
	}
	return nil
}

// parse returns the body of a file's only document.
func parse(content []byte) (ast.Node, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	if err != nil {
		return nil, fmt.Errorf("decoding the file's text: %w", err)
	}
	tokens := lexer.Tokenize(strings.ReplaceAll(text, "\r\n", "\n"))
	if err := checkTokens(tokens); err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return nil, syntaxError(err)
	}
	docs := slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool {
		return d.Body == nil || d.Body.Type() == ast.DirectiveType
	})
	switch {
	case len(docs) == 0:
		return nil, ErrEmpty
	case len(docs) > 1:
		return nil, errors.New("the file holds more than one document")
	}
	return docs[0].Body, checkAliases(docs[0].Body)
}

// retyper replaces the scalar types that the parser guessed with those of the target fields.
type retyper struct {
	anchors map[string]ast.Node
	err     error
}

func (r *retyper) retype(node ast.Node, t reflect.Type) ast.Node {
	t = indirect(t)
	if text, ok := r.text(node); ok && t == reflect.TypeFor[time.Duration]() {
		return r.duration(node, text)
	}
	switch n := node.(type) {
	case *ast.AnchorNode:
		n.Value = r.retype(n.Value, t)
		r.anchors[n.Name.GetToken().Value] = n.Value
	case *ast.TagNode:
		n.Value = r.retype(n.Value, t)
	case *ast.SequenceNode:
		for i := range n.Values {
			n.Values[i] = r.retype(n.Values[i], itemType(t))
		}
	case *ast.MappingNode:
		for _, pair := range n.Values {
			r.retype(pair, t)
		}
	case *ast.MappingValueNode:
		if !n.Key.IsMergeKey() {
			if key, ok := r.retype(n.Key, reflect.TypeFor[string]()).(ast.MapKeyNode); ok {
				n.Key = key
			}
			t, _ = fieldType(t, n.Key.GetToken().Value)
		}
		n.Value = r.retype(n.Value, t)
	case *ast.BoolNode:
		if t.Kind() == reflect.String {
			return ast.String(n.Token)
		}
	case *ast.IntegerNode, *ast.FloatNode, *ast.InfinityNode, *ast.NanNode, *ast.StringNode:
		return r.scalar(node, t)
	}
	return node
}

// text returns the string that a node holds or refers to.
func (r *retyper) text(node ast.Node) (string, bool) {
	if alias, ok := node.(*ast.AliasNode); ok {
		node = r.anchors[alias.Value.GetToken().Value]
	}
	switch n := node.(type) {
	case *ast.StringNode:
		return n.Value, true
	case *ast.LiteralNode:
		return n.Value.Value, true
	}
	return "", false
}

// duration rewrites days as hours, because the decoder does not know days. A malformed duration is left for [explain].
func (r *retyper) duration(node ast.Node, text string) ast.Node {
	switch d, err := duration.Parse(text); {
	case errors.Is(err, duration.ErrTooLong):
		r.refuse(node, duration.Limit)
	case err == nil && strings.Contains(text, "d"):
		source := node.GetToken()
		return ast.String(token.String(d.String(), source.Origin, source.Position))
	}
	return node
}

// refuse records that a node's value does not have the given form.
func (r *retyper) refuse(node ast.Node, form string) {
	path := strings.TrimPrefix(node.GetPath(), "$.")
	r.err = errors.Join(r.err, &Mistake{Line: node.GetToken().Position.Line, Path: path, Detail: path + " must be " + form})
}

var wholeNumber = regexp.MustCompile(`^([-+]?[0-9]+)(\.0*)?$`)

func (r *retyper) scalar(node ast.Node, t reflect.Type) ast.Node {
	source, zero := node.GetToken(), reflect.Zero(t)
	isInteger := zero.CanInt() || zero.CanUint()
	switch {
	case t == reflect.TypeFor[time.Duration]():
		return node
	case !isInteger && !zero.CanFloat():
		return ast.String(source)
	}
	digits := strings.ReplaceAll(source.Value, "_", "")
	if match := wholeNumber.FindStringSubmatch(digits); match != nil {
		if n, err := strconv.ParseInt(match[1], 10, 64); err == nil {
			return ast.Integer(token.New(strconv.FormatInt(n, 10), source.Origin, source.Position))
		}
	}
	if f, err := strconv.ParseFloat(digits, 64); isInteger && err == nil && f != float64(int64(f)) {
		r.refuse(node, validForm(t))
	}
	return node
}
