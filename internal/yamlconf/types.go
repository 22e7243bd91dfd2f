package yamlconf

import (
	"cmp"
	"maps"
	"reflect"
	"strings"
)

var anyType = reflect.TypeFor[any]()

// indirect returns the type that t points to. Every interface type becomes anyType.
func indirect(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() == reflect.Interface {
		return anyType
	}
	return t
}

// itemType returns the type that a list's items are decoded into.
func itemType(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Slice || t.Kind() == reflect.Array {
		return t.Elem()
	}
	return t
}

// fieldType returns the type that a mapping's value is decoded into, or anyType if it is not known. It reports
// false if t is a struct without that field.
func fieldType(t reflect.Type, key string) (reflect.Type, bool) {
	if t.Kind() == reflect.Map {
		return t.Elem(), true
	}
	if t.Kind() != reflect.Struct {
		return anyType, true
	}
	if field, ok := fields(t)[key]; ok {
		return field, true
	}
	return anyType, false
}

// fields returns the types of a struct's fields by their names in YAML, including those of inlined structs.
func fields(t reflect.Type) map[string]reflect.Type {
	all := map[string]reflect.Type{}
	for field := range t.Fields() {
		name, flags, _ := strings.Cut(cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json")), ",")
		switch {
		case strings.Contains(flags, "inline"):
			maps.Copy(all, fields(indirect(field.Type)))
		case field.IsExported() && name != "-":
			all[cmp.Or(name, strings.ToLower(field.Name))] = field.Type
		}
	}
	return all
}
