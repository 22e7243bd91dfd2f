package connector

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"reflect"

	"waybill/carrier"
)

const integer = "an integer of at most 64 bits, without a decimal point"

var jsonTypes = map[reflect.Kind]string{
	reflect.String: "a string", reflect.Bool: "true or false", reflect.Int: integer, reflect.Int64: integer,
	reflect.Float64: "a number", reflect.Slice: "an array", reflect.Struct: "an object", reflect.Map: "an object",
}

// WrongType names the field that could not be decoded, and the type that it must have. It omits the value, which could
// be personal data. It returns nil if err is not about a field's type.
func WrongType(err error) error {
	wrong, ok := errors.AsType[*json.SemanticError](err)
	if !ok || wrong.JSONPointer == "" || wrong.GoType == nil {
		return nil
	}
	return fmt.Errorf("%s must be %s", carrier.Sanitise(string(wrong.JSONPointer)), jsonTypes[wrong.GoType.Kind()])
}
