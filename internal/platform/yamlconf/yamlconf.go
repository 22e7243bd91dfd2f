// Package yamlconf decodes configuration files strictly, and reads each scalar according to the
// type of its field. A string keeps the characters as typed (02134 stays "02134"), and an integer
// is decimal (030 is 30) and must be whole.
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
)

// ErrEmpty is returned for a file without a document.
var ErrEmpty = errors.New("the file is empty")

// Decode reads one YAML document into the pointer v. It accepts UTF-8, and UTF-16 with a byte order
// mark. Unknown and duplicate fields are errors. A number decoded into an interface becomes a string.
// Errors give the line and column but do not quote the source, which may contain a secret.
func Decode(content []byte, v any) error {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	if err != nil {
		return fmt.Errorf("decoding the file's text: %w", err)
	}
	tokens := lexer.Tokenize(strings.ReplaceAll(text, "\r\n", "\n"))
	if err := checkTokens(tokens); err != nil {
		return err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return errors.New(yaml.FormatError(err, false, false))
	}
	docs := slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool {
		return d.Body == nil || d.Body.Type() == ast.DirectiveType
	})
	switch {
	case len(docs) == 0:
		return ErrEmpty
	case len(docs) > 1:
		return errors.New("the file holds more than one document")
	}
	if err := checkAliases(docs[0].Body); err != nil {
		return err
	}
	var r retyper
	body := r.retype(docs[0].Body, reflect.TypeOf(v))
	if r.err != nil {
		return r.err
	}
	if err := yaml.NodeToValue(body, v, yaml.Strict()); err != nil {
		return errors.New(yaml.FormatError(err, false, false))
	}
	return nil
}

// retyper replaces the scalar types that the parser guessed with those of the target fields.
type retyper struct{ err error }

var anyType = reflect.TypeFor[any]()

func (r *retyper) retype(node ast.Node, t reflect.Type) ast.Node {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch n := node.(type) {
	case *ast.AnchorNode:
		n.Value = r.retype(n.Value, t)
	case *ast.TagNode:
		n.Value = r.retype(n.Value, t)
	case *ast.SequenceNode:
		if t.Kind() == reflect.Slice || t.Kind() == reflect.Array {
			t = t.Elem()
		}
		for i := range n.Values {
			n.Values[i] = r.retype(n.Values[i], t)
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
			t = fieldType(t, n.Key.GetToken().Value)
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
		r.err = errors.Join(r.err, fmt.Errorf("[%d:%d] %s must be a whole number",
			source.Position.Line, source.Position.Column, strings.TrimPrefix(node.GetPath(), "$.")))
	}
	return node
}

// fieldType returns the type that a mapping's value is decoded into, or anyType if it is not known.
func fieldType(t reflect.Type, key string) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return anyType
	}
	for field := range t.Fields() {
		tag, ok := field.Tag.Lookup("yaml")
		if !ok {
			tag = field.Tag.Get("json")
		}
		name, flags, _ := strings.Cut(tag, ",")
		if strings.Contains(flags, "inline") {
			if inner := fieldType(field.Type, key); inner != anyType {
				return inner
			}
		} else if name == key || name == "" && strings.ToLower(field.Name) == key {
			return field.Type
		}
	}
	return anyType
}
