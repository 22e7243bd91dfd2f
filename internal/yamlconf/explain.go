package yamlconf

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"waybill/internal/duration"
	"waybill/internal/settingsfile"
	"waybill/internal/suggest"
)

// Mistake is an error at one place in a file.
type Mistake struct {
	Line int

	// Path names the field, such as carriers[0].timeout. It is empty for a syntax error.
	Path string

	// Detail says what is wrong. It never holds a value from the file.
	Detail string
}

// Error implements error.
func (m *Mistake) Error() string { return fmt.Sprintf("line %d: %s", m.Line, m.Detail) }

// maxMistakes keeps the message readable for a file of the wrong kind.
const maxMistakes = 10

// explain returns the mistakes in a document that could not be decoded into type t. The decoder's own error is
// used only if none is found, because it names Go types and quotes values.
func explain(body ast.Node, t reflect.Type, cause error) error {
	e := explainer{anchors: map[string]ast.Node{}}
	e.check(body, t, "", "the file")
	if len(e.mistakes) > 0 {
		return errors.Join(e.mistakes...)
	}
	line := body.GetToken().Position.Line
	if located, ok := errors.AsType[yaml.Error](cause); ok && located.GetToken() != nil {
		line = located.GetToken().Position.Line
	}
	return &Mistake{Line: line, Detail: "this value does not have the form that its field needs"}
}

// syntaxError restates an error of the parser without the source text.
func syntaxError(cause error) error {
	located, ok := errors.AsType[yaml.Error](cause)
	if !ok || located.GetToken() == nil {
		return errors.New("the file is not valid YAML")
	}
	reason, _, _ := strings.Cut(located.GetMessage(), `: "`)
	advice := `Indent with spaces, align the fields of an entry, and write each as "name: value"`
	if strings.Contains(reason, "already defined") {
		advice = "Keep one of the two"
	}
	return &Mistake{Line: located.GetToken().Position.Line, Detail: fmt.Sprintf("this is not valid YAML (%s). %s", reason, advice)}
}

type explainer struct {
	anchors  map[string]ast.Node
	mistakes []error
}

func (e *explainer) add(node ast.Node, path, detail string) {
	if len(e.mistakes) < maxMistakes {
		e.mistakes = append(e.mistakes, &Mistake{Line: node.GetToken().Position.Line, Path: path, Detail: detail})
	}
}

// check compares a node with its type. subject is how a message refers to the node.
func (e *explainer) check(node ast.Node, t reflect.Type, path, subject string) {
	t = indirect(t)
	var fits bool
	switch n := node.(type) {
	case nil, *ast.NullNode:
		return
	case *ast.AnchorNode:
		e.check(n.Value, t, path, subject)
		e.anchors[n.Name.GetToken().Value] = n.Value
		return
	case *ast.AliasNode:
		if _, defined := e.anchors[n.Value.GetToken().Value]; !defined {
			e.add(n, path, subject+" begins with *, which refers to an anchor that is not defined. Put the value in quotes")
		}
		return
	case *ast.SequenceNode:
		fits = t.Kind() == reflect.Slice || t == anyType
		for i := 0; fits && i < len(n.Values); i++ {
			e.check(n.Values[i], itemType(t), fmt.Sprintf("%s[%d]", path, i), "each item of "+subject)
		}
	case *ast.MappingNode:
		fits = t.Kind() == reflect.Struct || t.Kind() == reflect.Map || t == anyType
		for i := 0; fits && i < len(n.Values); i++ {
			e.checkField(n.Values[i], t, path)
		}
	default:
		fits = yaml.NodeToValue(node, reflect.New(t).Interface()) == nil
	}
	if !fits {
		e.add(node, path, subject+" must be "+validForm(t))
	}
}

func (e *explainer) checkField(pair *ast.MappingValueNode, parent reflect.Type, path string) {
	if pair.Key.IsMergeKey() {
		return
	}
	name := pair.Key.GetToken().Value
	path = strings.TrimPrefix(path+"."+name, ".")
	t, known := fieldType(parent, name)
	switch {
	case known && settingsfile.LooksLikeName(name):
		e.check(pair.Value, t, path, name)
	case known:
		e.check(pair.Value, t, path, "this field")
	default:
		e.add(pair.Key, path, unknownField(name, fields(parent)))
	}
}

func unknownField(name string, valid map[string]reflect.Type) string {
	var names []string
	for field, t := range valid {
		if t != reflect.TypeFor[Refused]() {
			names = append(names, field)
		}
	}
	slices.Sort(names)
	list := " The fields here are " + strings.Join(names, ", ")
	if len(names) == 0 {
		list = " No field is allowed here"
	}
	if !settingsfile.LooksLikeName(name) {
		return `unknown field. A field is written as "name: value", with a space after the colon.` + list
	}
	if hint := suggest.Hint(name, names); hint != "" {
		list = hint
	}
	return fmt.Sprintf("unknown field %q.%s", name, list)
}

// validForm describes how a value of type t is written.
func validForm(t reflect.Type) string {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Duration]():
		return duration.Form
	case zero.CanInt(), zero.CanUint():
		return "a whole number, such as 30"
	case zero.CanFloat():
		return "a number, such as 1.5"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case t.Kind() == reflect.Slice:
		return `a list, written as [a, b] or with "- " before each item`
	case t.Kind() == reflect.Struct, t.Kind() == reflect.Map:
		return `a set of fields, each written as "name: value"`
	}
	return "text. If the text begins with [ or {, put it in quotes"
}

// Lines maps the path of each field and list item in a document to its line.
func Lines(content []byte) map[string]int {
	lines := map[string]int{}
	var walk func(node ast.Node, path string)
	walk = func(node ast.Node, path string) {
		switch n := node.(type) {
		case *ast.AnchorNode:
			walk(n.Value, path)
		case *ast.SequenceNode:
			for i, item := range n.Values {
				at := fmt.Sprintf("%s[%d]", path, i)
				lines[at] = item.GetToken().Position.Line
				walk(item, at)
			}
		case *ast.MappingNode:
			for _, pair := range n.Values {
				at := strings.TrimPrefix(path+"."+pair.Key.GetToken().Value, ".")
				lines[at] = pair.Key.GetToken().Position.Line
				walk(pair.Value, at)
			}
		}
	}
	if body, err := parse(content); err == nil {
		walk(body, "")
	}
	return lines
}
