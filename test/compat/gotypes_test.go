//go:build compat

package compat

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// compareAPI lists the incompatible changes to the declarations and to all types reachable from them.
// A type of this module may have any new package and name, provided that all its uses agree.
func compareAPI(before, after map[string]types.Object) []string {
	c := comparison{successors: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		c.object(name, before[name], after[name])
	}
	return c.changes
}

type comparison struct {
	successors map[string]string // the new qualified name of each old type
	changes    []string
}

func (c *comparison) object(name string, old, now types.Object) {
	if now == nil {
		c.changes = append(c.changes, name+" was removed")
	} else if describe(old) != describe(now) || !c.same(old.Type(), now.Type()) {
		c.changes = append(c.changes, fmt.Sprintf("%s was %s (%s) and is now %s (%s)", name, old.Type(), describe(old), now.Type(), describe(now)))
	}
}

// describe returns the value of a constant, or the kind of any other declaration.
func describe(object types.Object) string {
	if constant, ok := object.(*types.Const); ok {
		return constant.Val().ExactString()
	}
	return fmt.Sprintf("%T", object)
}

func (c *comparison) same(old, now types.Type) bool {
	old, now = types.Unalias(old), types.Unalias(now)
	oldShape, oldParts := decompose(old)
	newShape, newParts := decompose(now)
	if oldShape != newShape || !slices.EqualFunc(oldParts, newParts, c.same) {
		return false
	}
	if oldShape != ownType {
		return true
	}
	if successor, seen := c.successors[old.String()]; seen {
		return successor == now.String()
	}
	c.successors[old.String()] = now.String()
	c.members(old, now)
	c.members(types.NewPointer(old), types.NewPointer(now))
	if _, isStruct := old.Underlying().(*types.Struct); !isStruct {
		return c.same(old.Underlying(), now.Underlying())
	}
	_, isStruct := now.Underlying().(*types.Struct)
	return isStruct && (types.Comparable(now) || !types.Comparable(old))
}

// members compares exported fields and methods, including promoted ones.
func (c *comparison) members(old, now types.Type) {
	names := fieldNames(old, map[types.Type]bool{})
	for method := range types.NewMethodSet(old).Methods() {
		names = append(names, method.Obj().Name())
	}
	for _, name := range names {
		before, _, _ := types.LookupFieldOrMethod(old, false, nil, name)
		after, _, _ := types.LookupFieldOrMethod(now, false, nil, name)
		if before != nil && before.Exported() {
			c.object(old.String()+"."+name, before, after)
		}
	}
}

func fieldNames(t types.Type, seen map[types.Type]bool) (names []string) {
	s, ok := t.Underlying().(*types.Struct)
	if !ok || seen[t] {
		return nil
	}
	seen[t] = true
	for field := range s.Fields() {
		names = append(names, field.Name())
		if inner := field.Type(); field.Embedded() {
			if pointer, ok := inner.(*types.Pointer); ok {
				inner = pointer.Elem()
			}
			names = append(names, fieldNames(inner, seen)...)
		}
	}
	return names
}

// ownType is the shape of every type that this module defines.
const ownType = "defined type"

// decompose splits a type into its component types and a description of everything else.
func decompose(t types.Type) (shape string, parts []types.Type) {
	switch t := t.(type) {
	case *types.Named:
		shape, _, _ = strings.Cut(t.String(), "[")
		if strings.HasPrefix(shape, "waybill/") {
			shape = ownType
		}
		return shape, slices.Collect(t.TypeArgs().Types())
	case *types.TypeParam:
		return fmt.Sprint("parameter ", t.Index(), t.Constraint()), nil
	case *types.Pointer:
		return "*", []types.Type{t.Elem()}
	case *types.Slice:
		return "[]", []types.Type{t.Elem()}
	case *types.Array:
		return fmt.Sprint("array ", t.Len()), []types.Type{t.Elem()}
	case *types.Chan:
		return fmt.Sprint("chan ", t.Dir()), []types.Type{t.Elem()}
	case *types.Map:
		return "map", []types.Type{t.Key(), t.Elem()}
	case *types.Signature:
		return fmt.Sprint("func ", t.Variadic()), []types.Type{t.Params(), t.Results()}
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, v.Type())
		}
		return "tuple", parts
	case *types.Struct:
		for field := range t.Fields() {
			shape, parts = shape+" "+field.Name(), append(parts, field.Type())
		}
		return "struct" + shape, parts
	case *types.Interface:
		for method := range t.Methods() {
			shape, parts = shape+" "+method.Name(), append(parts, method.Type())
		}
		return "interface" + shape, parts
	default:
		return t.String(), nil
	}
}
