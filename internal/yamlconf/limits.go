package yamlconf

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// These limits keep a small file from taking much memory or time.
const (
	maxDepth = 32
	maxKey   = 256
	// maxTokens allows about 2,000 carrier accounts. Parsing time grows with the square of a mapping's size.
	maxTokens = 100_000
	// maxExpanded is the size of a document with its aliases replaced, counting a byte for each node.
	maxExpanded = 4 << 20
)

// checkTokens runs before parsing. It limits nesting and keys because the parser stores every node's full path.
func checkTokens(tokens token.Tokens) error {
	if len(tokens) > maxTokens {
		return fmt.Errorf("the file has %d keys, values and separators; the limit is %d", len(tokens), maxTokens)
	}
	var flow int
	var indents []int
	for _, t := range tokens {
		column := 0
		switch {
		case t.Type == token.SequenceStartType, t.Type == token.MappingStartType:
			flow++
		case t.Type == token.SequenceEndType, t.Type == token.MappingEndType:
			flow = max(flow-1, 0)
		case t.Type == token.SequenceEntryType, t.Type == token.MappingKeyType:
			column = t.Position.Column
		case t.NextType() == token.MappingValueType:
			if len(t.Value) > maxKey {
				return fmt.Errorf("line %d: a key is longer than the limit of %d bytes", t.Position.Line, maxKey)
			}
			if flow == 0 {
				column = t.Position.Column
			}
		}
		if column > 0 {
			for len(indents) > 0 && indents[len(indents)-1] >= column {
				indents = indents[:len(indents)-1]
			}
			indents = append(indents, column)
		}
		if flow+len(indents) > maxDepth {
			return fmt.Errorf("line %d: the file is nested deeper than the limit of %d levels", t.Position.Line, maxDepth)
		}
	}
	return nil
}

// checkAliases refuses a document whose aliases multiply its size beyond maxExpanded.
func checkAliases(body ast.Node) error {
	e := &expansion{anchors: make(map[string]int)}
	ast.Walk(e, body)
	if e.size > maxExpanded {
		return fmt.Errorf("the file's aliases expand to more than the limit of %d MiB", maxExpanded>>20)
	}
	return nil
}

// expansion measures a document without expanding it.
type expansion struct {
	size    int
	anchors map[string]int
}

// Visit implements [ast.Visitor].
func (e *expansion) Visit(node ast.Node) ast.Visitor {
	if node == nil || e.size > maxExpanded {
		return nil
	}
	switch n := node.(type) {
	case *ast.AnchorNode:
		start, name := e.size, n.Name.GetToken().Value
		ast.Walk(e, n.Value)
		e.anchors[name] = max(e.anchors[name], e.size-start)
		return nil
	case *ast.AliasNode:
		e.size += e.anchors[n.Value.GetToken().Value]
		return nil
	case *ast.StringNode:
		e.size += len(n.Value)
	}
	e.size++
	return e
}
